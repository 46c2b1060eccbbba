"""YuniKorn allocates placeholders one by one, so gangs can get stuck with a part of their minimum."""
