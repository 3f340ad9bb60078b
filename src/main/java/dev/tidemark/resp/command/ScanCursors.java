package dev.tidemark.resp.command;

import dev.tidemark.resp.protocol.ErrorReply;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The positions of clients that list streams. A cursor of SCAN is a number, but the position is a stream's name, so the names are remembered for a while. All
 * edges share them, because a client may continue on another connection. Thread-safe.
 */
public final class ScanCursors {
    /** Most positions that are remembered. The oldest ones are dropped first. */
    private static final int CURSORS_MAX = 10_000;

    private final Map<Long, String> names = new LinkedHashMap<>();
    private long last;

    /** @param base the cursors begin above this */
    public ScanCursors(long base) {
        last = base;
    }

    /** Returns a new cursor that continues after a name. */
    synchronized long after(String name) {
        last++;
        names.put(last, name);
        if (names.size() > CURSORS_MAX) {
            names.remove(names.keySet().iterator().next());
        }
        return last;
    }

    /** Returns the name after which a cursor continues; empty for the beginning. */
    synchronized String nameAt(long cursor) {
        String name = cursor == 0 ? "" : names.get(cursor);
        if (name == null) {
            throw ErrorReply.error("this cursor isn't known any more; begin again with SCAN 0");
        }
        return name;
    }
}
