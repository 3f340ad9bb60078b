package dev.tidemark.keeper;

import dev.tidemark.event.id.NamePrefix;
import dev.tidemark.event.settings.Membership;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Spliterators;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the names of a shard's streams that have one prefix, in sorted order. Merges awake and young streams,
 * without waking an idle stream or creating an object for it.
 */
final class StreamList extends Spliterators.AbstractSpliterator<String> {
    /** The lowest name that is listed. Only hidden streams sort before it. */
    private static final String FIRST_NAME = " ";

    private final StreamDirectory directory;
    private final @Nullable IdleStreams idle;
    private final String prefix;
    private final Iterator<String> young;
    private @Nullable String nextYoung;
    private @Nullable String nextAwake;

    private StreamList(StreamDirectory directory, String prefix, String from) {
        super(Long.MAX_VALUE, ORDERED);
        this.directory = directory;
        this.prefix = prefix;
        String first = Collections.max(List.of(NamePrefix.lowest(prefix), from, FIRST_NAME));
        idle = directory.idle;
        young = idle == null ? Collections.emptyIterator() : idle.namesFrom(first);
        nextYoung = young.hasNext() ? young.next() : null;
        // The young streams are read first: a stream that becomes direct meanwhile is awake before it stops being
        // young.
        nextAwake = directory.awake.ceilingKey(first);
    }

    /** The names after {@code after} that have one of the prefixes, in sorted order. The stream is lazy. */
    static Stream<String> names(StreamDirectory directory, List<String> prefixes, String after) {
        return widest(prefixes).stream()
                .flatMap(prefix -> StreamSupport.stream(new StreamList(directory, prefix, after), false))
                .filter(name -> !name.equals(after));
    }

    /** The prefixes in sorted order, without those that a shorter one covers. */
    static List<String> widest(List<String> prefixes) {
        List<String> widest = new ArrayList<>();
        for (String prefix : new TreeSet<>(prefixes)) {
            if (widest.isEmpty() || !prefix.startsWith(widest.get(widest.size() - 1))) {
                widest.add(prefix);
            }
        }
        return widest;
    }

    @Override
    public boolean tryAdvance(Consumer<? super String> listed) {
        while (true) {
            String name = nextYoung == null || (nextAwake != null && nextAwake.compareTo(nextYoung) < 0)
                    ? nextAwake
                    : nextYoung;
            if (name == null || !NamePrefix.selects(prefix, name)) {
                return false;
            }
            boolean isYoung = name.equals(nextYoung);
            if (isYoung) {
                nextYoung = young.hasNext() ? young.next() : null;
            }
            // A stream can be both young and awake, so move both sources past this name.
            nextAwake = directory.awake.higherKey(name);
            if (shows(name, isYoung)) {
                listed.accept(name);
                return true;
            }
        }
    }

    /** True if the name is listed. An idle stream is never a member of a spread stream, so its record isn't needed. */
    private boolean shows(String name, boolean isYoung) {
        KeeperStream awake = directory.awake.get(name);
        return awake != null ? shows(awake) : isYoung && idle != null && !idle.isBeingCreated(name);
    }

    /** True if the stream is listed. Of a spread stream only the head is, and only while the stream is live. */
    static boolean shows(KeeperStream stream) {
        Membership member = stream.membership();
        return member == null || (member.isHead() && member.isLive());
    }
}
