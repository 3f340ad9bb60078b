package dev.tidemark.cluster.nodes;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** A fault that {@link ClusterHarness} lays. */
enum ClusterFault {
    NODE_KILLED("node killed"),
    NODE_PAUSED("node paused for 6 s"),
    NODE_CUT("node cut off for 6 s"),
    NODE_STOPPED("node stopped in order"),
    REDIS_KILLED("Redis primary killed"),
    TIER_AWAY("tier away for 5 s"),
    DISK_WIPED("node killed, its disk wiped"),
    NODE_ADDED("node added, another leaves");

    final String title;

    ClusterFault(String title) {
        this.title = title;
    }

    /** Faults in a random order, such that any stretch of them has all of {@code kinds}. */
    static List<ClusterFault> drawn(int count, List<ClusterFault> kinds, Random random) {
        List<ClusterFault> drawn = new ArrayList<>();
        while (drawn.size() < count) {
            List<ClusterFault> all = new ArrayList<>(kinds);
            Collections.shuffle(all, random);
            drawn.addAll(all);
        }
        return drawn.subList(0, count);
    }
}
