# For sed -E -z: puts SPENDS (spending.h) around each statement that adds to a counter. Line numbers stay the same.
# tests/e2e/upgrades/spending_test.py fails for a statement that these patterns miss.
s/(\n +)(budget_spend(_bytes)?\(([^,;]+),[^;]*);/\1SPENDS(budget, (\4)->spent, \2);/g
s/(\n +)(queue_spend_on_group\(([^,;]+),[^;]*);/\1SPENDS(budget, (\3)->ctx->spent, \2);/g
s/(\n +)((\w+->)*(queue|run|at_work|pick|search)(->|\.)(moves|looked))(\+\+| \+=[^;]*);/\1SPENDS(\4_\6, \2, \2\7);/g
s/(\n +)(\*looks \+=[^;]*);/\1SPENDS(looks, *looks, \2);/g
s/\(\*looks\)\+\+/(spending_add("looks", 0, 1, __FILE__, __LINE__), &)/g
