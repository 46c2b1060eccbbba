"""YuniKorn's queue configuration, applications and REST dumps."""
