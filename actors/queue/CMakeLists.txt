belfry_module(USES actors/auth actors/events actors/system
              LAYERS "limits.h rows/" "queue.h reducers/ control/ tenants/ copies/ activity/ forks/")
