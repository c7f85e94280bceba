"""The forming search: an operator restores, repairs and grows clusters, and starts the nodes in any order."""
