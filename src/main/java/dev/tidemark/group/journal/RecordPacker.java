package dev.tidemark.group.journal;

import dev.tidemark.group.GroupLimits;
import java.util.ArrayList;
import java.util.List;

/** Collects changes into records of a bounded size. Consecutive changes that set the same delivery state are joined. */
public final class RecordPacker {

    private static final int CHANGES_MAX = 400;

    private final List<JournalRecord> records = new ArrayList<>();

    /** Number of event ids in the last record. */
    private int ids;

    public void add(String group, Change change) {
        int more = change instanceof Change.SetState hold
                ? hold.ids().size()
                : change instanceof Change.Forget forget ? forget.ids().size() : 0;
        // Keep a new position in the same record as the events that it has passed. If the events had a record of their
        // own and only that one were lost, a replay would move past them without making them pending.
        List<Change> changes = changesWithRoom(group, more, change instanceof Change.SetPosition);
        ids += more;
        if (!(change instanceof Change.SetState hold)) {
            changes.add(change);
        } else if (!changes.isEmpty()
                && changes.get(changes.size() - 1) instanceof Change.SetState last
                && last.state().equals(hold.state())
                && last.times().isEmpty() == hold.times().isEmpty()) {
            last.ids().addAll(hold.ids());
            last.keys().addAll(hold.keys());
            last.times().addAll(hold.times());
        } else {
            // Copy the lists, because later changes may be joined into them.
            changes.add(new Change.SetState(
                    hold.state(),
                    new ArrayList<>(hold.ids()),
                    new ArrayList<>(hold.keys()),
                    new ArrayList<>(hold.times())));
        }
    }

    /**
     * Returns the changes of the record that gets the next change. Begins a new record if the last one is full, or is
     * of another group.
     *
     * @param moreIds number of event ids in the next change
     * @param stays true if the change should stay in the last record, which may then have twice as many changes as
     *     usual
     */
    private List<Change> changesWithRoom(String group, int moreIds, boolean stays) {
        JournalRecord last = records.isEmpty() ? null : records.get(records.size() - 1);
        boolean fits = last != null
                && last.group().equals(group)
                && last.changes().size() < (stays ? 2 * CHANGES_MAX : CHANGES_MAX)
                && ids + moreIds <= GroupLimits.EVENTS_MAX;
        if (last == null || !fits) {
            last = new JournalRecord(group, new ArrayList<>(), null);
            records.add(last);
            ids = 0;
        }
        return last.changes();
    }

    boolean isEmpty() {
        return records.isEmpty();
    }

    /** Removes and returns the records collected so far. */
    List<JournalRecord> take() {
        List<JournalRecord> taken = List.copyOf(records);
        records.clear();
        return taken;
    }
}
