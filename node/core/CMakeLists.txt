belfry_module(USES actors/facades actors/registry cluster node/actor node/crypto node/http node/outbound)
