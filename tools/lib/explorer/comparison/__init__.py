"""tools/explore --against: differential testing of a candidate build against a release."""
