"""The user's scheduler configuration: settings that only one system has."""

from dataclasses import dataclass

from reference.cluster.settings.kubernetes import KubernetesSettings
from reference.cluster.settings.kueue import KueueSettings
from reference.cluster.settings.volcano import VolcanoSettings
from reference.cluster.settings.yunikorn import YuniKornSettings


@dataclass(frozen=True, slots=True)
class Settings:
    """Each system's settings, or None if the input does not describe that system."""

    yunikorn: YuniKornSettings | None = None
    volcano: VolcanoSettings | None = None
    kubernetes: KubernetesSettings | None = None
    kueue: KueueSettings | None = None
