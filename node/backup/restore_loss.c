/* Finds the reasons for which a restore needs --accept-loss. */
#include "node/backup/restore_loss.h"

#include "node/backup/backup_cut.h"

enum { ANCESTORS_MAX = 1000 }; /* whose manifests are read in search of a consistent one */

static enum err read_link(struct restore_plan *plan, const struct increment *increment, struct backup_link *out,
                          char *why)
{
    char name[INCREMENT_NAME_BYTES];
    struct backup_manifest manifest;
    increment_name_format(increment, name);
    TRY(backup_place_read_manifest(plan->place, name, plan->keys, &manifest, why));
    *out = manifest.link;
    backup_manifest_close(&manifest);
    return OK;
}

int64_t restore_loss_find_consistent(struct restore_plan *plan)
{
    char unused[BACKUP_WHY_BYTES];
    struct backup_link link;
    const struct increment *at = plan->target;
    for (unsigned n = 0; at != NULL && n < ANCESTORS_MAX && read_link(plan, at, &link, unused) == OK; n++) {
        if (link.doubt[0] == 0) {
            return at->cut_ms;
        }
        if (link.idle_until_ms != 0) { /* its writer has seen the last one that had every write */
            return link.idle_from_ms;
        }
        at = at->parent;
    }
    return 0;
}

/* A file that is corrupt or gone fails the replay, whose error names the period that is left. */
static enum err check_target(struct restore_plan *plan, char *why)
{
    struct backup_link link;
    char cause[BACKUP_WHY_BYTES];
    enum err err = read_link(plan, plan->target, &link, cause);
    if (err != OK && err != ERR_CORRUPT && err != ERR_NOT_FOUND) {
        (void)snprintf(why, BACKUP_WHY_BYTES, "%s", cause);
        return err;
    }
    if (err != OK || link.doubt[0] == 0) {
        return OK;
    }
    restore_plan_warn(plan, "this point may be inconsistent across partitions: %s", link.doubt);
    int64_t consistent_ms = restore_loss_find_consistent(plan);
    if (consistent_ms != 0) {
        restore_plan_warn(plan, "the last consistent point before it is --at %s", time_text_of(consistent_ms).text);
    }
    return OK;
}

static void check_base(struct restore_plan *plan, const struct backup_manifest *base)
{
    if (base->doubt != BACKUP_DOUBT_NONE) {
        restore_plan_warn(plan, "this backup %s", backup_doubt_text(base->doubt));
    }
    if (base->complete_ms != 0 && base->created_ms - base->complete_ms > BACKUP_LATE_MS) {
        restore_plan_warn(plan, "this backup was made at %s, but may lack all writes after %s",
                          time_text_of(base->created_ms).text, time_text_of(base->complete_ms).text);
    }
}

static enum err require_consent(const struct restore_plan *plan, char *why)
{
    if (!plan->may_lose_writes || plan->where.accepts_loss) {
        return OK;
    }
    (void)snprintf(why, BACKUP_WHY_BYTES,
                   "nothing was restored, because acknowledged writes may be lost, as shown above. Choose another "
                   "backup or point, or add --accept-loss");
    return ERR_CONFLICT;
}

enum err restore_loss_check(struct restore_plan *plan, const struct backup_manifest *base, char *why)
{
    if (plan->place != NULL && plan->where.at_ms == 0 &&
        backup_history_check(&plan->history, plan->chain) == CHAIN_LACKS_END) {
        restore_plan_warn(plan, "the newest increments of %s are missing, so their writes are not restored",
                          plan->chain->base->name);
    }
    if (base != NULL && plan->target != NULL) {
        TRY(check_target(plan, why));
    } else if (base != NULL) {
        check_base(plan, base);
    }
    return require_consent(plan, why);
}

enum err restore_loss_check_loaded(struct restore_plan *plan, const struct backup_manifest *last, struct state *state,
                                   char *why)
{
    if (last->files_lacking > 0) {
        restore_plan_warn(plan, "this backup lacks uploaded files (%llu)", (unsigned long long)last->files_lacking);
    }
    /* Releases up to 0.8.0 mark no doubt, but give a stopped member's backup no recovery point. */
    if (plan->target == NULL && !last->is_first_layout && last->doubt == BACKUP_DOUBT_NONE && last->complete_ms == 0) {
        TRY(state_begin(state));
        if (!backup_cut_has_no_peers(state_rows(state, 0))) {
            restore_plan_warn(plan, "this backup %s", backup_doubt_text(BACKUP_DOUBT_CUT));
        }
        state_abort(state);
    }
    return require_consent(plan, why);
}
