"""The searches for requests that end half done: tools/explore --search interrupts, and --search races."""
