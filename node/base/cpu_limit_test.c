/* The cgroup quota, read from copies of /proc and /sys as container runtimes and systemd lay them out. */
#include "node/base/cpu_limit.h"

#include <ftw.h>
#include <limits.h>
#include <sys/stat.h>

#include "node/base/memory_limit.h"
#include "tests/support/test.h"

#define V2_MOUNT "30 24 0:26 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n"
#define V1_MOUNTS(top)                                                                           \
    "31 30 0:27 " top " /sys/fs/cgroup/cpuset rw - cgroup cgroup rw,cpuset\n"                    \
    "32 30 0:28 " top " /sys/fs/cgroup/cpu,cpuacct rw master:9 - cgroup cgroup rw,cpu,cpuacct\n" \
    "33 30 0:29 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw\n"

static int make_root(void **state)
{
    *state = strdup("/tmp/belfry-cpu-XXXXXX");
    return mkdtemp(*state) == NULL;
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *place)
{
    (void)st;
    (void)type;
    (void)place;
    return remove(path);
}

static int remove_root(void **state)
{
    int failed = nftw(*state, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
    free(*state);
    return failed;
}

static void put(const char *root, const char *name, const char *text)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/%s", root, name);
    for (char *slash = strchr(path + strlen(root) + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = 0;
        (void)mkdir(path, 0700);
        *slash = '/';
    }
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

static void test_a_v2_quota_is_rounded_up(void **state)
{
    static const struct {
        const char *text;
        unsigned cpus;
    } cases[] = {{"50000 100000\n", 1},
                 {"200000 100000\n", 2},
                 {"200001 100000\n", 3},
                 {"40000 10000\n", 4},
                 {"max 100000\n", 0},
                 {"100000 0\n", 0},
                 {"100000\n", 0},
                 {"", 0},
                 {"99999999999999999999 1\n", UINT_MAX}};
    put(*state, "proc/self/cgroup", "0::/\n");
    put(*state, "proc/self/mountinfo", V2_MOUNT);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        put(*state, "sys/fs/cgroup/cpu.max", cases[i].text);
        assert_int_equal(cpu_limit_of_cgroups(*state), cases[i].cpus);
    }
}

static void test_the_lowest_quota_of_nested_cgroups_counts(void **state)
{
    put(*state, "proc/self/cgroup", "0::/pods/pod:1/app\n");
    put(*state, "proc/self/mountinfo", V2_MOUNT);
    put(*state, "sys/fs/cpu.max", "100000 100000\n"); /* above the mount point */
    put(*state, "sys/fs/cgroup/pods/other/cpu.max", "100000 100000\n");
    put(*state, "sys/fs/cgroup/pods/cpu.max", "800000 100000\n");
    put(*state, "sys/fs/cgroup/pods/pod:1/cpu.max", "300000 100000\n");
    put(*state, "sys/fs/cgroup/pods/pod:1/app/cpu.max", "max 100000\n");
    assert_int_equal(cpu_limit_of_cgroups(*state), 3);
    put(*state, "sys/fs/cgroup/pods/pod:1/app/cpu.max", "200000 100000\n");
    assert_int_equal(cpu_limit_of_cgroups(*state), 2);
}

static void test_v1_beside_a_v2_hierarchy_without_controllers(void **state)
{
    put(*state, "proc/self/cgroup", "5:cpuset:/other\n4:cpu,cpuacct:/pods/app\n0::/other\n");
    put(*state, "proc/self/mountinfo", V1_MOUNTS("/"));
    put(*state, "sys/fs/cgroup/cpu,cpuacct/pods/app/cpu.cfs_quota_us", "-1\n");
    put(*state, "sys/fs/cgroup/cpu,cpuacct/pods/app/cpu.cfs_period_us", "100000\n");
    assert_int_equal(cpu_limit_of_cgroups(*state), 0);
    put(*state, "sys/fs/cgroup/cpu,cpuacct/pods/cpu.cfs_quota_us", "125000\n");
    put(*state, "sys/fs/cgroup/cpu,cpuacct/pods/cpu.cfs_period_us", "50000\n");
    assert_int_equal(cpu_limit_of_cgroups(*state), 3);
}

static void test_a_container_that_has_its_own_cgroup_mounted(void **state)
{
    put(*state, "proc/self/cgroup", "4:cpu,cpuacct:/machine/a\\x2db\n");
    put(*state, "proc/self/mountinfo", V1_MOUNTS("/machine/a\\134x2db"));
    put(*state, "sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "400000\n");
    put(*state, "sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n");
    assert_int_equal(cpu_limit_of_cgroups(*state), 4);
    put(*state, "proc/self/cgroup", "4:cpu,cpuacct:/machine/a\\x2dbc\n");
    assert_int_equal(cpu_limit_of_cgroups(*state), 0);
}

static void test_an_invisible_cgroup_is_no_limit(void **state)
{
    assert_int_equal(cpu_limit_of_cgroups(*state), 0);
    put(*state, "proc/self/cgroup", "0::/../outside\n");
    assert_int_equal(cpu_limit_of_cgroups(*state), 0);
    put(*state, "proc/self/mountinfo", "cut short\n\n" V2_MOUNT);
    put(*state, "sys/fs/cgroup/cpu.max", "100000 100000\n");
    assert_int_equal(cpu_limit_of_cgroups(*state), 0);
}

static void test_memory_limit_is_the_lowest_on_the_path(void **state)
{
    put(*state, "proc/self/cgroup", "0::/slice/unit\n");
    put(*state, "proc/self/mountinfo", V2_MOUNT "34 30 0:30 / /v1 rw - cgroup cgroup rw,memory\n");
    put(*state, "sys/fs/cgroup/slice/unit/memory.max", "max\n");
    assert_int_equal(memory_limit_of_cgroups(*state), 0);
    put(*state, "sys/fs/cgroup/slice/memory.max", "536870912\n");
    assert_int_equal(memory_limit_of_cgroups(*state), 512);
    put(*state, "sys/fs/cgroup/slice/unit/memory.high", "268435456\n");
    assert_int_equal(memory_limit_of_cgroups(*state), 256);
    put(*state, "proc/self/cgroup", "4:memory:/pod\n0::/slice/unit\n");
    put(*state, "v1/memory.limit_in_bytes", "9223372036854771712\n");
    assert_int_equal(memory_limit_of_cgroups(*state), 0);
    put(*state, "v1/pod/memory.limit_in_bytes", "134217728\n");
    assert_int_equal(memory_limit_of_cgroups(*state), 128);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_memory_limit_is_the_lowest_on_the_path, make_root, remove_root),
        cmocka_unit_test_setup_teardown(test_a_v2_quota_is_rounded_up, make_root, remove_root),
        cmocka_unit_test_setup_teardown(test_the_lowest_quota_of_nested_cgroups_counts, make_root, remove_root),
        cmocka_unit_test_setup_teardown(test_v1_beside_a_v2_hierarchy_without_controllers, make_root, remove_root),
        cmocka_unit_test_setup_teardown(test_a_container_that_has_its_own_cgroup_mounted, make_root, remove_root),
        cmocka_unit_test_setup_teardown(test_an_invisible_cgroup_is_no_limit, make_root, remove_root),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
