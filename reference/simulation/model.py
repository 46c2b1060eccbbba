"""The transition model for a single run, in which jobs arrive and no state is visited twice."""

from collections import Counter
from collections.abc import Iterable
from dataclasses import replace

from reference.cluster import Placement
from reference.cluster.settings import kueue
from reference.cluster.settings.volcano import PodGroupStatus
from reference.cluster.status import Lifetime
from reference.dynamics import Cycle, Gang, Model, State
from reference.dynamics.deadlines import Deadlines
from reference.dynamics.pods import refreshed
from reference.framework.card_ledger import CardLedger
from reference.simulation.default_quota import KueueWithDefaultQuota, needs_default_quota
from reference.simulation.templates import Templates
from reference.simulation.workload import Job


class SimulatedModel(Model):
    """It remembers the card of each share, and submits copies of the ``templates`` with their controllers."""

    def __init__(self, model: Model, templates: Templates) -> None:
        scheduler = model.scheduler
        if needs_default_quota(model.cluster, scheduler.policy.name):
            scheduler = KueueWithDefaultQuota(scheduler.policy, scheduler.options)
        super().__init__(model.cluster, scheduler)
        self.workloads.update(model.workloads)
        self.cards, self._templates = CardLedger(), templates
        self._resumed = model.scheduler.starts_resumed(templates.cluster)

    def cycle(self, state: State) -> Cycle:
        """Run the scheduler. Its decisions must be applied, because the cards now have them."""
        cluster = self.cluster_of(state)
        if not cluster.applications and not any(gang.status.hold for gang in state.gangs.values()):
            return Cycle(Placement((), ()), memory=self.scheduler.no_memory)
        cycle = self.scheduler.cycle(self.cards.shown(cluster), None, state.memory)
        if part := cycle.first_part:
            return replace(cycle, first_part=replace(part, placement=self.cards.accepted(cluster, part.placement)))
        return replace(cycle, placement=self.cards.accepted(cluster, cycle.placement))

    def submit(self, state: State, job: Job) -> tuple[State, str]:
        """Like ``add``, with the objects that the controller of ``job`` creates."""
        app = (self._templates.with_min_resources(job) if state.base.settings.volcano else job).application
        state, name = self.add(state, app)
        state = self._with_records(state, job)
        workload, template = self._templates.workload(job), self._templates.gang(job)
        if workload is None or template is None:
            return state, name
        late = frozenset((app.name, group) for _, group in workload.late)
        own = replace(workload, name=name, gangs=(app.name,), lifetime=Lifetime.BATCH, late=late, job="")
        self.controllers.adopt(own)
        gang = state.gangs[app.name]
        status = replace(gang.status, kind=template.kind, lifetime=Lifetime.BATCH, controller=template.controller)
        state = state.with_gangs([self._before_creation(replace(gang, status=status), template.name)])
        if self._templates.needs_model(job):
            self._deadlines = Deadlines(self.cluster_of(state), state, self.scheduler, self.caveats)
        return state, name

    def _before_creation(self, gang: Gang, template: str) -> Gang:
        """Return a new gang without the pods that wait for other pods, or for the room of a ResourceQuota."""
        gang = replace(gang, is_resumed=template in self._resumed)
        if self.admission.charge_copy(template, gang.name):
            gang = replace(gang, waiting={}, uncreated=Counter(gang.waiting))
        return refreshed(self.controllers.staged(gang), self.labels)

    def _with_records(self, state: State, job: Job) -> State:
        """Add the job's PodGroup or Workload, and drop those of the gangs that have ended."""

        def others[Record: (PodGroupStatus, kueue.Workload)](records: Iterable[Record]) -> list[Record]:
            return [each for each in records if each.name in state.gangs and each.name != job.name]

        settings = state.base.settings
        if settings.volcano and (group := self._templates.pod_group(job)):
            groups = *others(settings.volcano.pod_groups), group
            settings = replace(settings, volcano=replace(settings.volcano, pod_groups=groups))
        if settings.kueue:
            workloads = *others(settings.kueue.workloads), *self._kueue_workloads(job)
            settings = replace(settings, kueue=replace(settings.kueue, workloads=workloads))
        return replace(state, base=replace(state.base, settings=settings))

    def _kueue_workloads(self, job: Job) -> list[kueue.Workload]:
        stored = self._templates.cluster.settings.kueue
        if stored is None or not self._templates.gang(job):
            return []
        originals = (each for each in stored.workloads if each.name == job.template)
        return [kueue.Workload(job.name, each.queue, each.pod_sets) for each in originals]
