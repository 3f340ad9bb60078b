package dev.tidemark.event.filter;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** A step of the paths of one filter, and the steps that follow it. Only the parser changes a tree. */
final class PathTree {
    private static final PathTree[] NO_STEPS = {};

    /** The name of this step in UTF-8; empty for an index. */
    final byte[] name;
    /** Index of this step; a negative one counts from the end. */
    final long index;

    PathTree[] byName = NO_STEPS;
    PathTree[] byIndex = NO_STEPS;
    /** True if a step of {@link #byIndex} needs the length of the array. */
    boolean countsFromEnd;

    /** Number of this step in its tree. The steps that follow have the next numbers, up to before {@link #end}. */
    int number;

    int end;

    /** The tree of the payload itself. */
    PathTree() {
        this(new byte[0], 0);
    }

    private PathTree(byte[] name, long index) {
        this.name = name;
        this.index = index;
    }

    PathTree step(byte[] wanted) {
        for (PathTree step : byName) {
            if (Arrays.equals(step.name, wanted)) {
                return step;
            }
        }
        byName = with(byName, new PathTree(wanted, 0));
        return byName[byName.length - 1];
    }

    PathTree step(long wanted) {
        for (PathTree step : byIndex) {
            if (step.index == wanted) {
                return step;
            }
        }
        countsFromEnd |= wanted < 0;
        byIndex = with(byIndex, new PathTree(new byte[0], wanted));
        return byIndex[byIndex.length - 1];
    }

    private static PathTree[] with(PathTree[] steps, PathTree step) {
        PathTree[] more = Arrays.copyOf(steps, steps.length + 1);
        more[steps.length] = step;
        return more;
    }

    /** The names of the steps that follow this one. */
    Stream<String> names() {
        return Arrays.stream(byName).map(step -> new String(step.name, StandardCharsets.UTF_8));
    }

    /** Numbers the steps, once all are there. */
    void numberFrom(int first) {
        number = first;
        end = first + 1;
        for (PathTree[] steps : List.of(byName, byIndex)) {
            for (PathTree step : steps) {
                step.numberFrom(end);
                end = step.end;
            }
        }
    }
}
