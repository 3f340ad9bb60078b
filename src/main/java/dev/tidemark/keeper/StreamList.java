package dev.tidemark.keeper;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.stream.LiveStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Makes one list of a shard's streams, the idle ones too. It wakes none of them. */
final class StreamList {
    /** No stream sorts before this one, but for hidden ones, which aren't listed. */
    private static final String FIRST_NAME = " ";

    private final StreamDirectory directory;
    private final String after;
    private final Predicate<String> wanted;
    private final int limit;
    private final List<LiveStream> found = new ArrayList<>();

    StreamList(StreamDirectory directory, String after, Predicate<String> wanted, int limit) {
        this.directory = directory;
        this.after = after;
        this.wanted = wanted;
        this.limit = limit;
    }

    List<LiveStream> of(List<String> prefixes) {
        widest(prefixes).forEach(this::add);
        return found;
    }

    /** The prefixes in order, without those whose streams another one has too. */
    static List<String> widest(List<String> prefixes) {
        List<String> widest = new ArrayList<>();
        for (String prefix : new TreeSet<>(prefixes)) {
            if (widest.isEmpty() || !prefix.startsWith(widest.get(widest.size() - 1))) {
                widest.add(prefix);
            }
        }
        return widest;
    }

    private void add(String prefix) {
        String first = Collections.max(List.of(prefix, after, FIRST_NAME));
        IdleStreams idle = directory.idle;
        Iterator<String> young = idle == null ? Collections.emptyIterator() : idle.namesFrom(first);
        String nextYoung = young.hasNext() ? young.next() : null;
        // A stream that moves meanwhile is awake before it leaves the young ones, so those are asked first.
        String nextAwake = directory.awake.ceilingKey(first);
        while (found.size() < limit) {
            String name = nextYoung == null || (nextAwake != null && nextAwake.compareTo(nextYoung) < 0)
                    ? nextAwake
                    : nextYoung;
            if (name == null || !name.startsWith(prefix)) {
                return;
            }
            take(name);
            if (name.equals(nextYoung)) {
                nextYoung = young.hasNext() ? young.next() : null;
            }
            nextAwake = directory.awake.higherKey(name);
        }
    }

    private void take(String name) {
        KeeperStream stream = name.equals(after) || !wanted.test(name) ? null : directory.find(new StreamName(name));
        if (stream != null && shows(stream)) {
            found.add(stream);
        }
    }

    /** False for the members of a spread stream but its head, which stands for all. */
    static boolean shows(KeeperStream stream) {
        Membership member = stream.membership();
        return member == null || (member.isHead() && member.isLive());
    }
}
