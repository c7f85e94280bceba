"""The systems that belfry is compared with. bench/install-peers unpacks them."""
