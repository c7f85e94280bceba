"""Topics without settings, through months: no job is dropped, and no finished message stays."""
