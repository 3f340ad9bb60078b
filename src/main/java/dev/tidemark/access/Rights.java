package dev.tidemark.access;

import dev.tidemark.event.id.StreamName;
import java.util.List;
import java.util.stream.Stream;

/**
 * The rights of a token. {@link Reach} says which streams a prefix covers.
 *
 * @param read prefixes of the names of streams that may be read
 * @param append prefixes of the names of streams that may only be appended to; see {@link Right#APPEND}
 * @param write prefixes of the names of streams that may be appended to, created and finished
 * @param consume prefixes of the names of streams whose groups may be used; these streams may be read too
 * @param manage prefixes of the names of streams that may be changed and deleted; these have the rights above too
 * @param admin true if everything is allowed
 * @param metrics true if the metrics of the server may be seen
 */
public record Rights(
        List<String> read,
        List<String> append,
        List<String> write,
        List<String> consume,
        List<String> manage,
        boolean admin,
        boolean metrics) {
    static final Rights ALL = new Rights(List.of(Reach.ALL), List.of(Reach.ALL), true, true);
    static final Rights NONE = new Rights(List.of(), List.of(), false, false);

    public Rights {
        read = List.copyOf(read);
        append = List.copyOf(append);
        write = List.copyOf(write);
        consume = List.copyOf(consume);
        manage = List.copyOf(manage);
    }

    /** Rights without {@code append}. */
    public Rights(
            List<String> read,
            List<String> write,
            List<String> consume,
            List<String> manage,
            boolean admin,
            boolean metrics) {
        this(read, List.of(), write, consume, manage, admin, metrics);
    }

    /** Rights without {@code manage}. */
    public Rights(List<String> read, List<String> write, List<String> consume, boolean admin, boolean metrics) {
        this(read, write, consume, List.of(), admin, metrics);
    }

    /** Rights without {@code consume}. */
    public Rights(List<String> read, List<String> write, boolean admin, boolean metrics) {
        this(read, write, List.of(), admin, metrics);
    }

    /** True if nothing is allowed. */
    public boolean isEmpty() {
        return equals(NONE);
    }

    /** The prefixes of all rights. */
    public Stream<String> prefixes() {
        return Stream.of(read, append, write, consume, manage)
                .flatMap(List::stream)
                .distinct();
    }

    List<String> readable() {
        return admin
                ? ALL.read
                : Stream.of(read, consume, manage)
                        .flatMap(List::stream)
                        .distinct()
                        .toList();
    }

    boolean mayRead(StreamName name) {
        return mayManage(name) || covers(read, name) || covers(consume, name);
    }

    boolean mayConsume(StreamName name) {
        return mayManage(name) || covers(consume, name);
    }

    boolean mayWrite(StreamName name) {
        return mayManage(name) || covers(write, name);
    }

    boolean onlyAppends(StreamName name) {
        return !append.isEmpty() && covers(append, name) && !mayWrite(name);
    }

    boolean mayManage(StreamName name) {
        return admin || covers(manage, name);
    }

    boolean maySeeMetrics() {
        return admin || metrics;
    }

    private static boolean covers(List<String> prefixes, StreamName name) {
        for (String prefix : prefixes) {
            if (Reach.covers(prefix, name.value())) {
                return true;
            }
        }
        return false;
    }
}
