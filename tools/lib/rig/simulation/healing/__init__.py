"""`tools/simulate --search healing`: does a cluster repair itself after lasting damage, and survive its operator?"""
