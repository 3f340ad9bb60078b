package dev.tidemark.tier;

import java.util.LinkedHashSet;
import java.util.Set;

/** Collects names for one line of a message: shows the first ones, and counts the others. One thread. */
public final class NameList {
    private static final int SHOWN_MAX = 100;

    private final Set<String> shown = new LinkedHashSet<>();
    private long more;

    public void add(String name) {
        if (shown.size() < SHOWN_MAX) {
            shown.add(name);
        } else if (!shown.contains(name)) {
            more++;
        }
    }

    public boolean isEmpty() {
        return shown.isEmpty();
    }

    @Override
    public String toString() {
        return String.join(", ", shown) + (more == 0 ? "" : " and " + more + " more");
    }
}
