package dev.tidemark.tier.backup;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.tier.MemberStore;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The members of a spread stream, as a backup has them.
 *
 * <p>The <i>cut</i> is the position up to which the backup has all members.
 *
 * @param cut the stored cut; without one, the position that the segments of all members have reached
 * @param damage messages about everything that the cut names and the backup lacks
 */
record BackupMembers(BackupCut cut, List<Member> members, List<String> damage) {
    /** @param backed null if the member's folder or record is missing */
    record Member(MemberStore store, Restore.@Nullable BackedUpStream backed) {
        Position last() {
            return backed == null ? Position.ZERO : backed.segments().through();
        }
    }

    /** True for the record of a spread stream as a whole, which only a backup has. */
    static boolean isWhole(StreamRecord record) {
        return record.fixed().spread() > 1 && record.membership() == null;
    }

    /** Lists the members. Blocking I/O. */
    static BackupMembers of(ObjectStore backup, StreamRecord whole) throws IOException {
        StreamId id = whole.id();
        List<Member> members = new ArrayList<>();
        List<String> damage = new ArrayList<>();
        for (int i = 0; i < whole.fixed().spread(); i++) {
            MemberStore store = new MemberStore(backup, i);
            Inventory.Contents contents = new Inventory(store, state -> {})
                    .of(store.listing(id), UnaryOperator.identity(), record -> Long.MAX_VALUE);
            contents.findings().forEach(what -> damage.add("in " + store.folder() + ", " + what));
            List<Restore.BackedUpStream> found = contents.streams();
            members.add(new Member(store, found.isEmpty() ? null : found.get(0)));
        }
        BackupCut cut = BackupCut.newest(backup, id);
        if (cut == null || cut.members().size() != members.size()) {
            damage.add("the cut of " + id.name() + " in " + BackupCut.folder(StreamObjects.of(id))
                    + " is missing or damaged, so only the events count that all members"
                    + " have passed; the next complete backup mends that");
            // Fall back to the lowest end of all members, and expect nothing of any single member.
            cut = new BackupCut(
                    members.stream().map(Member::last).reduce(Position.MAX, Position::min),
                    Collections.nCopies(members.size(), new BackupCut.Member(Position.ZERO, List.of())));
        }
        for (int i = 0; i < members.size(); i++) {
            Member member = members.get(i);
            Position last = cut.members().get(i).last();
            if (member.backed == null) {
                damage.add("member " + i + " of " + id.name() + " is missing: " + member.store.folder()
                        + StreamObjects.of(id).folder() + " has no record");
            } else if (member.last().isBefore(last)) {
                damage.add("no segment has the events of member " + i + " of " + id.name() + " between "
                        + Restore.shown(id, member.last()) + " and " + Restore.shown(id, last));
            }
        }
        return new BackupMembers(cut, members, damage);
    }
}
