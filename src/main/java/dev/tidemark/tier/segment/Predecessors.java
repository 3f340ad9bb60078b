package dev.tidemark.tier.segment;

import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Says whose segments each owner of a shared queue has continued. Immutable.
 *
 * <p>The names of segments can't show that. Suppose that epoch 1 has stored 100 to 200, and epoch 3 continues from
 * there. Epoch 2 has seen neither, and its own 100 to 200 arrives late, with other entries. Both fit before epoch 3's
 * segment. So epoch 3 first stores the marker {@code follows/3_1}. It needs none if it continues epoch 2.
 *
 * <p>Releases before 0.7.0 neither store nor read these markers.
 */
public final class Predecessors {
    static final Predecessors NONE = new Predecessors();

    private static final String FOLDER = "follows/";
    private static final Pattern MARKER = Pattern.compile("(s/[^/]+/[^/]+/" + FOLDER + "\\d{10}_)(\\d{10})");

    /** The predecessors' epochs, by the start of their markers' names. */
    private final Map<String, Long> epochs = new HashMap<>();

    private Predecessors() {}

    /** Finds the markers in a listing. */
    public static Predecessors in(Collection<ObjectStore.Stored> listing) {
        Predecessors all = new Predecessors();
        for (ObjectStore.Stored object : listing) {
            Matcher name = StreamObjects.isOfQueue(object.name()) ? MARKER.matcher(object.name()) : null;
            if (name != null && name.matches()) {
                all.epochs.merge(name.group(1), Long.parseLong(name.group(2)), Math::max);
            }
        }
        return all;
    }

    /** The name of the marker that says that an owner continues the segments of another. */
    public static String marker(StreamObjects queue, long epoch, long predecessor) {
        return markerOf(queue, epoch) + StreamObjects.number(predecessor);
    }

    private static String markerOf(StreamObjects queue, long epoch) {
        return queue.folder() + FOLDER + StreamObjects.number(epoch) + "_";
    }

    /** The highest other epoch whose segments may stand before those of an owner. */
    long of(StreamObjects queue, long epoch) {
        return epochs.getOrDefault(markerOf(queue, epoch), epoch - 1);
    }

    /** The markers of a queue's owners up to an epoch. Blocking I/O. */
    public static List<String> markersThrough(ObjectStore store, StreamObjects queue, long epoch) throws IOException {
        return store.list(queue.folder() + FOLDER).stream()
                .map(ObjectStore.Stored::name)
                .filter(name -> name.compareTo(markerOf(queue, epoch + 1)) < 0)
                .toList();
    }
}
