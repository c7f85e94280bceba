belfry_module(USES actors/auth actors/events actors/messages actors/parcels actors/people)
