package dev.tidemark.group;

import dev.tidemark.event.id.Position;
import dev.tidemark.group.journal.Change;
import dev.tidemark.group.journal.JournalCodec;
import dev.tidemark.group.journal.JournalRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Checks the {@link KeyRule} at each delivery that a journal stores, also if no client sees it. All groups must have keys. */
final class KeyWatch {
    final List<String> findings = new ArrayList<>();
    private final KeyRule rule;
    private Map<String, Map<Position, State>> groups = new HashMap<>();
    private Map<String, Map<Position, State>> snapshot = new HashMap<>();

    KeyWatch(KeyRule rule) {
        this.rule = rule;
    }

    void see(byte[] bytes) {
        JournalRecord record = JournalCodec.readOrNull(bytes);
        JournalRecord.Part part = record.part();
        if (part != null && part.index() == 0) {
            snapshot = new HashMap<>();
        }
        Map<Position, State> pending =
                (part == null ? groups : snapshot).computeIfAbsent(record.group(), first -> new TreeMap<>());
        for (Change change : record.changes()) {
            if (change instanceof Change.Forget forget) {
                forget.ids().forEach(pending::remove);
            } else if (change instanceof Change.SetState hold) {
                State state = hold.state().state();
                for (Position id : hold.ids()) {
                    if (part == null) {
                        check(id, state, pending);
                    }
                    pending.compute(id, (same, before) -> state == State.DEAD ? null : state);
                }
            }
        }
        if (part != null && part.index() == part.count() - 1) {
            groups = snapshot;
        }
    }

    private void check(Position id, State next, Map<Position, State> pending) {
        boolean isHeld = pending.get(id) == State.HELD;
        if (isHeld && next == State.WAITING) {
            findings.add("the position passes the held event " + id);
        } else if (!isHeld && next == State.HELD && !rule.blockers(id, pending).isEmpty()) {
            findings.add(id + " is delivered beside " + rule.blockers(id, pending));
        }
    }
}
