"""`tools/simulate --search backups`: does a restore return what was saved, whatever the operator did before?"""
