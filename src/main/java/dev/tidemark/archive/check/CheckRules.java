package dev.tidemark.archive.check;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.check.CheckedFiles.Start;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.event.Finding;
import dev.tidemark.event.Finding.Kind;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Judges the excerpts that {@link ArchiveCheck} reads from one archive, and reports each fault as a {@link Finding}.
 *
 * <p>This class keeps its own count of events and ordinals. Each waypoint says how many events were archived before it,
 * and which was the last. A file's first waypoint also names the previous file. For example, this class has counted 80
 * events, and the next file's waypoint says 100. Then 20 events are missing, or one of the two files doesn't belong
 * here. After the finding, the count continues from 100, so that each fault is reported only once.
 *
 * <p>The calls come in this order:
 *
 * <ol>
 *   <li>{@link #pruned}, {@link #unusable} and {@link #files} describe the folder.
 *   <li>For each usable file, oldest first: {@link #begin}, then {@link #excerpt} or {@link #damaged(RollFileScan)} for
 *       each result of the scan, and then {@link #endOfFile}. After an I/O error, {@link #unreadable} ends the file.
 *   <li>{@link #end} checks that the archive doesn't end too early.
 * </ol>
 *
 * <p>A <i>cycle</i> is the number of a roll file's day or hour. A file has two: {@link Start#cycle} from its name, and
 * {@link Start#content} from its first excerpts. They differ only if the file was renamed.
 *
 * <p>The <i>verified</i> part of an archive is known to have been intact and fsynced ({@link VerifiedEnd}); the
 * messages call it proven. A fault there is damage. A later fault may be an unfinished write, and is only a note.
 *
 * <p>A check must not share the bugs of the code that writes and reads archives. So it has its own rules, its own
 * reader ({@link RollFileScan}) and its own count of ordinals ({@link CheckedOrdinals}).
 */
public final class CheckRules {
    /** Maximum number of findings of one kind that are reported for one file; the rest are only counted. */
    private static final int ALIKE_MAX = 20;

    private final ArchiveFolder folder;
    private final VerifiedEnd verified;
    private final Consumer<Finding> findings;

    /** The ordinals that have come so far, by stripe. */
    private final Map<Integer, CheckedOrdinals> ordinals = new TreeMap<>();

    /** Number of findings of each kind in the current file. */
    private final Map<Kind, Integer> findingsByKind = new EnumMap<>(Kind.class);

    /** Cycles of the files that can't be scanned at all. */
    private final Set<Integer> unusable = new HashSet<>();

    /**
     * The content cycles of all usable files. A waypoint that names any other predecessor reveals a file that is gone.
     */
    private Set<Integer> usableCycles = Set.of();

    /** The totals of the pruned files. All files with a lower cycle than {@code pruned.cycle} were pruned. */
    private ArchiveTotals pruned = new ArchiveTotals();
    /** The highest cycle in {@link #usableCycles}. */
    private int newest = RollFiles.NONE;

    /** The oldest event. */
    Position first = Position.ZERO;
    /** The newest event so far. */
    Position last = Position.ZERO;
    /** Number of events that were read. */
    long eventsRead;
    /**
     * Number of events ever archived up to the current excerpt, including pruned ones. Waypoints are compared with
     * this.
     */
    private long events;
    /** The content cycle of the previous file; {@link RollFiles#NONE} before the first file. */
    private int before = RollFiles.NONE;

    /** The cycle in the previous file's name, for findings about that file. */
    private int beforeName = RollFiles.NONE;
    /**
     * True if the previous file didn't fit the one before it. For example, of the files A, B and C, the waypoint of B
     * doesn't fit A. Either A or B may be the wrong file. If the waypoint of C doesn't fit B either, B is blamed.
     */
    private boolean isPreviousSuspect;
    /**
     * The number of events that the next waypoint may count beyond {@link #events} without a further finding. It grows
     * with each damaged or repeated excerpt, which is already reported, and may have replaced an event. With
     * {@link #hasBlocks}, any value above 0 excuses any number of events.
     */
    private long damagedSinceWaypoint;
    /** True if a damaged excerpt may have been a block, with any number of events. */
    private boolean hasBlocks;
    /** True if an event's id didn't rise since the last waypoint. */
    private boolean repeated;
    /** True if there was damage since the last good event, which explains missing ordinals. */
    private boolean hole;

    // The file that is being read.
    private Start file = Start.unusable(0, false, "isn't there");

    /** Number of the current file's first excerpt that isn't verified. */
    private long firstUnverified = Long.MAX_VALUE;

    /** True if the current file has the same cycle's content as the previous one. */
    private boolean isDuplicateFile;

    /**
     * True to suppress the finding that an event is later than the day or hour in the file's name. That finding is
     * reported at most once for each file.
     */
    private boolean ignoresEventsOutOfRange;

    CheckRules(ArchiveFolder folder, VerifiedEnd verified, Consumer<Finding> findings) {
        this.folder = folder;
        this.verified = verified;
        this.findings = findings;
    }

    private String name(int cycle) {
        return folder.files().fileName(cycle);
    }

    private String id(Position position) {
        return folder.idText(position);
    }

    /** Sets the totals of everything that was pruned. Files that these totals cover aren't reported as missing. */
    void pruned(ArchiveTotals before) {
        pruned = before;
    }

    /** Reports a finding about a file as a whole; {@code event} is the event before it, if that is known. */
    private void report(Kind kind, int cycle, Position event, String what) {
        findings.accept(new Finding(kind, name(cycle), Finding.NONE, event, what));
    }

    /** Reports a finding in the current file. Beyond {@link #ALIKE_MAX} of one kind, findings are only counted. */
    private void reportHere(Kind kind, long excerpt, Position event, String what) {
        if (findingsByKind.merge(kind, 1, Integer::sum) <= ALIKE_MAX) {
            findings.accept(new Finding(kind, name(file.cycle()), excerpt, event, what));
        }
    }

    private void reportRest() {
        findingsByKind.forEach((kind, count) -> {
            if (count > ALIKE_MAX) {
                report(kind, file.cycle(), Position.ZERO, "and " + (count - ALIKE_MAX) + " more like it");
            }
        });
        findingsByKind.clear();
    }

    // ---- files

    /** Reports a file that can't be scanned at all. */
    void unusable(Start start, boolean isNewest) {
        // The newest file may be one that a killed server was just creating. That is no damage, if the file is later
        // than the verified end. The excuse doesn't hold in a check by the running server, which looks only at what it
        // has already fsynced and made visible to readers.
        boolean neverVerified = isNewest && verified.cycle() < start.cycle() && verified.by() != VerifiedEnd.By.SERVER;
        Kind kind = start.unreadable() ? Kind.UNREADABLE : neverVerified ? Kind.NOTE : Kind.DAMAGED;
        String more = neverVerified ? "; it was never proven to hold anything, and is made again" : "";
        report(kind, start.cycle(), Position.ZERO, start.trouble() + more);
        unusable.add(start.cycle());
    }

    /**
     * Sets the list of usable files.
     *
     * @param contents their content cycles
     * @param newestCycle the newest of these cycles; {@link RollFiles#NONE} if there is none
     */
    void files(Set<Integer> contents, int newestCycle) {
        usableCycles = contents;
        newest = newestCycle;
    }

    /**
     * Finds an excerpt of a file before which everything was certainly fsynced, and returns its number. {@link #begin}
     * gets two such bounds, which are found in different ways. Finding one reads the file, so it is done only if
     * needed.
     */
    interface Unforced {
        long first() throws IOException;
    }

    /**
     * Begins the check of a file.
     *
     * @param forBlocks true if the file was made for blocks
     * @param unforced the bound from the file's end. The writer appends only a limited number of events between two
     *     fsyncs, so only that many of the newest ones may lack their fsync
     * @param newestDay the bound from the days: the first excerpt of a long file's newest day; 0 in another file
     */
    void begin(Start start, boolean forBlocks, Unforced unforced, Unforced newestDay) throws IOException {
        hasBlocks |= forBlocks;
        file = start;
        isDuplicateFile = before != RollFiles.NONE && before == start.content();
        // Don't report events that are later than the file's name if the wrong name is reported already, or if the file
        // may be long.
        ignoresEventsOutOfRange =
                start.cycle() != start.content() || (forBlocks && folder.rule().allowsLongFiles());
        firstUnverified = Long.MAX_VALUE;
        // Only the newest file of a stopped server can have an unverified end. If the marker of the last clean stop
        // names this file, the unverified part begins after the marker's end. Otherwise it begins with the first
        // excerpt that may lack its fsync. In a long file, it begins no earlier than the newest day, because each day
        // begins with an fsync.
        if (start.content() == newest && verified.by() != VerifiedEnd.By.SERVER) {
            long marked = verified.cycle() == newest ? verified.count() : 0;
            boolean hasStopped = marked > 0 && verified.by() == VerifiedEnd.By.CLEAN_STOP;
            firstUnverified = Math.max(Math.max(marked, hasStopped ? 0 : unforced.first()), newestDay.first());
        }
        if (!start.headerGood()) {
            String what = "has another header than was written; what follows could still be read";
            reportHere(Kind.DAMAGED, Finding.NONE, last, what);
        }
        if (isDuplicateFile) {
            report(Kind.REPEATED, file.cycle(), Position.ZERO, "holds again what " + name(beforeName) + " holds");
        }
    }

    /**
     * Reports the findings at the end of a file.
     *
     * @param ended false if the file continues after the part that is checked
     */
    void endOfFile(RollFileScan scan, boolean ended) {
        long count = scan.next;
        if (ended && scan.cutShort) {
            damaged(
                    count,
                    "from excerpt " + count + " on, byte " + scan.offset
                            + ", it can't be read, though its header knows " + "of one at byte "
                            + scan.header.lastOffset() + ": " + scan.trouble);
        }
        if (scan.wrongOffsets > 0) {
            String what = "its index leads to wrong places for " + scan.wrongOffsets + " excerpts, the first is "
                    + scan.firstWrongOffset;
            reportHere(Kind.DAMAGED, scan.firstWrongOffset, last, what);
        }
        boolean isVerified = count <= firstUnverified;
        if (!isDuplicateFile) {
            missingOrdinals(isVerified);
            if (file.content() == verified.cycle() && count < verified.count()) {
                String what = "ends with " + count + " excerpts; " + verified.count() + " were proven";
                report(Kind.MISSING, file.cycle(), last, what);
            }
        }
        if (!isVerified || (verified.by() == VerifiedEnd.By.FOLD && file.content() == newest)) {
            String closed = verified.by() != VerifiedEnd.By.CLEAN_STOP
                    ? "wasn't closed cleanly"
                    : "was written after the last clean stop";
            String what = closed + ": what stands from excerpt " + firstUnverified
                    + " on is proven at the next start, and folded again where it isn't good";
            findings.accept(new Finding(Kind.NOTE, name(file.cycle()), firstUnverified, Position.ZERO, what));
        }
        reportRest();
        if (!isDuplicateFile) {
            makeFilePrevious();
        }
    }

    /** Reports that the current file was read from a repaired copy. An unfinished write may explain a wrong index. */
    void repairable(RollFileScan scan, boolean isHeaderGood) {
        Kind kind = isHeaderGood && scan.next > firstUnverified ? Kind.NOTE : Kind.DAMAGED;
        report(
                kind,
                file.cycle(),
                Position.ZERO,
                "has a wrong header, index or length, which the server repairs; keep the file");
    }

    /** Makes the current file the previous one. */
    private void makeFilePrevious() {
        before = file.content();
        beforeName = file.cycle();
    }

    void unreadable(String trouble) {
        report(Kind.UNREADABLE, file.cycle(), last, trouble);
        hole = true;
        // Any number of excerpts may be missing. Use half of the maximum, so that later additions can't overflow.
        damagedSinceWaypoint = Long.MAX_VALUE / 2;
        makeFilePrevious();
    }

    /** Compares the archive's end with the verified one. */
    void end() {
        if (last.isBefore(verified.last())) {
            boolean fileGone = verified.cycle() != RollFiles.NONE && !usableCycles.contains(verified.cycle());
            String what = (fileGone ? missing(verified.cycle()) + ": " : "") + "the archive ends at " + id(last)
                    + "; W was " + id(verified.last())
                    + (verified.by() == VerifiedEnd.By.CLEAN_STOP ? " at the last clean stop" : "");
            String where = fileGone ? name(verified.cycle()) : "";
            findings.accept(new Finding(Kind.MISSING, where, Finding.NONE, last, what));
        }
    }

    private String missing(int cycle) {
        return unusable.contains(cycle) ? "nothing of it can be read" : "is missing";
    }

    // ---- excerpts

    /** Reports the damaged excerpts that the scan has just passed. */
    void damaged(RollFileScan scan) {
        long count = scan.next - scan.number;
        String which = count == 1
                ? "excerpt " + scan.number + " at byte " + scan.offset + " is damaged: "
                : "excerpts " + scan.number + " to " + (scan.next - 1) + " from byte " + scan.offset
                        + " on can't be read: ";
        damaged(scan.number, which + scan.trouble);
        damagedSinceWaypoint += count;
    }

    private void damaged(long number, String what) {
        hole = true;
        damagedSinceWaypoint++;
        boolean isVerified = number < firstUnverified;
        String where = last.equals(Position.ZERO) ? "" : "; behind event " + id(last);
        String more = isVerified ? "" : "; it was never proven, and is folded again";
        reportHere(isVerified ? Kind.DAMAGED : Kind.NOTE, number, last, what + where + more);
    }

    /** Judges the intact excerpt that the scan has just read. */
    void excerpt(RollFileScan scan) {
        Excerpt excerpt = scan.excerpt;
        if (isDuplicateFile) {
            return;
        }
        if (scan.number == 0 && !excerpt.isWaypoint()) {
            reportHere(Kind.COUNT, 0, excerpt.key(), "doesn't begin with a waypoint");
        }
        if (excerpt.hasEvents()) {
            hasBlocks |= excerpt.block() != null;
            try {
                excerpt.eachPart(event -> event(scan.number, event));
            } catch (ArchiveException e) {
                damaged(scan.number, "excerpt " + scan.number + " is damaged: " + e.getMessage());
            }
        } else if (excerpt.marksHole()) {
            damaged(
                    scan.number,
                    "excerpt " + scan.number + " stands for damage in the file that this one was copied from");
            // This special waypoint stands for unreadable excerpts, which a rewrite or a restore has left out. They may
            // have held any number of events, as a damaged block may.
            hasBlocks = true;
            events = Math.max(events, excerpt.eventsBefore());
            last = Position.max(last, excerpt.key());
        } else if (excerpt.isWaypoint()) {
            waypoint(scan.number, excerpt);
        } else if (excerpt.isMissing()) {
            of(excerpt.stripe()).account(excerpt.ordinals());
        }
    }

    private CheckedOrdinals of(int stripe) {
        return ordinals.computeIfAbsent(stripe, s -> new CheckedOrdinals());
    }

    private void event(long number, Excerpt excerpt) {
        Position id = excerpt.key();
        if (!id.isAfter(last)) {
            damagedSinceWaypoint++;
            repeated = true;
            String how = id.equals(last) ? " once more" : ", which can't follow " + id(last);
            reportHere(Kind.REPEATED, number, id, "excerpt " + number + " is event " + id(id) + how);
            return;
        }
        if (id.isAfter(folder.rule().last(file.cycle())) && !ignoresEventsOutOfRange) {
            ignoresEventsOutOfRange = true;
            String where = ", which belongs into " + name(folder.files().cycleOf(id));
            reportHere(Kind.SWAPPED, number, id, "excerpt " + number + " is event " + id(id) + where);
        }
        ordinal(number, excerpt, id);
        hole = false;
        eventsRead++;
        last = id;
        first = first.equals(Position.ZERO) ? id : first;
        events++;
    }

    private void ordinal(long number, Excerpt excerpt, Position id) {
        CheckedOrdinals stripe = of(excerpt.stripe());
        long ordinal = excerpt.ordinal();
        excerpt.voidedOrdinals().forEach(stripe::account);
        // Damage before this event explains the ordinals that it skips, so they aren't reported again.
        if (hole && !stripe.isNext(ordinal)) {
            stripe.doubt(ordinal - 1);
        }
        if (!stripe.event(ordinal, id, excerpt.entry())) {
            String what = "excerpt " + number + ", event " + id(id) + ", has ordinal " + ordinal + " of stripe "
                    + excerpt.stripe() + ", which another has had";
            reportHere(Kind.REPEATED, number, id, what);
        }
    }

    /** Reports the ordinals that should have come by now, unless damage since the last event explains them. */
    private void missingOrdinals(boolean isVerified) {
        ordinals.forEach((stripe, checked) -> {
            for (OrdinalRange range : checked.takeMissing()) {
                if (!hole) {
                    String what = "ordinals " + range + " of stripe " + stripe + " have neither an event nor a gap";
                    reportHere(isVerified ? Kind.ORDINALS : Kind.NOTE, Finding.NONE, last, what);
                }
            }
        });
    }

    // ---- waypoints

    private void waypoint(long number, Excerpt waypoint) {
        if (number == 0) {
            firstWaypoint(waypoint);
        } else {
            laterWaypoint(number, waypoint);
        }
        boolean known = waypoint.compareKey(last) == 0 && waypoint.eventsBefore() == events;
        if (repeated) {
            // An event was repeated, and may have overwritten other events. Report the missing ordinals now, because
            // the step below would excuse all ordinals up to the waypoint.
            missingOrdinals(true);
            repeated = false;
        }
        // If the waypoint disagrees with our count, the difference is reported by now, or explained by damage. Continue
        // from the waypoint's totals, and excuse its ordinals (doubt()), so that the same fault isn't found again.
        if (!known) {
            waypoint.stripesBefore().forEach((stripe, count) -> of(stripe).doubt(count.lastOrdinal()));
            last = Position.max(last, waypoint.key());
            events = waypoint.eventsBefore();
        }
        hole = false;
        damagedSinceWaypoint = 0;
    }

    private void laterWaypoint(long number, Excerpt waypoint) {
        String who = "the waypoint in excerpt " + number;
        // The waypoint must name the last event that was read. After damage, it may name a later one.
        if (waypoint.compareKey(last) != 0 && !(hole && waypoint.compareKey(last) > 0)) {
            String what = " stands behind " + id(waypoint.key()) + "; what was read ends at " + id(last);
            reportHere(Kind.COUNT, number, last, who + what);
        } else if (isMiscounted(waypoint)) {
            String what = " says that " + waypoint.eventsBefore() + " events were archived before it; there are ";
            reportHere(Kind.COUNT, number, last, who + what + events);
        }
    }

    /**
     * True if a waypoint's count of events differs from ours by more than the damage since the last waypoint explains.
     */
    private boolean isMiscounted(Excerpt waypoint) {
        long more = waypoint.eventsBefore() - events;
        return more < 0 || (more > damagedSinceWaypoint && !(hasBlocks && damagedSinceWaypoint > 0));
    }

    /** Compares the waypoint at the start of a file with everything before it. */
    private void firstWaypoint(Excerpt waypoint) {
        int expected = waypoint.fileBefore();
        long lost = Math.max(0, waypoint.eventsBefore() - events);
        String lostEvents = lost + " events behind " + id(last) + ", up to " + id(waypoint.key());
        // `expected` is the cycle of the file that the waypoint names as its predecessor. `continues` is true if that
        // is the previous file of this check. `isShort` is true if the waypoint also counts more events than we have,
        // so that the previous file seems to lack its end.
        boolean continues = expected == before;
        boolean isShort = continues && waypoint.compareKey(last) >= 0 && lost > 0;
        if (before == RollFiles.NONE) {
            oldest(waypoint, expected);
        } else if (!continues && expected < pruned.cycle) {
            // The predecessor was pruned, so the two files needn't fit together.
            isPreviousSuspect = false;
        } else if (!continues && expected != RollFiles.NONE && !usableCycles.contains(expected)) {
            // The predecessor is missing, or unusable.
            report(Kind.MISSING, expected, last, missing(expected) + ": " + lostEvents);
        } else if (continues && waypoint.compareKey(last) == 0 && !isMiscounted(waypoint)) {
            // The usual case: the same file, the same last event, and the same count.
            isPreviousSuspect = false;
        } else if (isShort && damagedSinceWaypoint > 0) {
            // The damage is already reported, and explains the missing events.
            return;
        } else if (isPreviousSuspect) {
            // The previous file fits neither of its neighbours, so it is the wrong one.
            isPreviousSuspect = false;
            String what = " either: it is another stream's, another generation's or an old copy";
            report(Kind.SWAPPED, beforeName, Position.ZERO, "isn't continued by " + name(file.cycle()) + what);
        } else if (isShort) {
            String says = ", as " + name(file.cycle()) + " says";
            report(Kind.MISSING, beforeName, last, "lacks its end: " + lostEvents + says);
        } else {
            // The two files don't fit together, and either may be wrong. The next file will show which.
            isPreviousSuspect = true;
            String what = ": it is written behind " + waypoint.eventsBefore() + " events, the last one "
                    + id(waypoint.key()) + "; there are " + events + " up to " + id(last);
            reportHere(Kind.SWAPPED, 0, last, "doesn't continue " + name(beforeName) + what);
        }
    }

    /**
     * Reports the events before the oldest file, as pruned or missing. {@code expected} is the cycle of the file before
     * it.
     */
    private void oldest(Excerpt waypoint, int expected) {
        boolean isPruned = expected < pruned.cycle;
        long gone = waypoint.eventsBefore() - (isPruned ? 0 : pruned.events);
        String upTo = gone + " events up to " + id(waypoint.key());
        if (waypoint.eventsBefore() == 0 && expected == RollFiles.NONE) {
            return;
        }
        if (isPruned) {
            report(
                    Kind.NOTE,
                    file.cycle(),
                    waypoint.key(),
                    "is the oldest on this disk; the " + upTo
                            + " before it are in object storage only, or were pruned");
        } else if (expected == RollFiles.NONE) {
            String what = "is the oldest; before it there were " + upTo + " in files that are gone";
            report(Kind.MISSING, file.cycle(), waypoint.key(), what);
        } else {
            String what = missing(expected) + ", and all before it: with it " + upTo;
            report(Kind.MISSING, expected, waypoint.key(), what);
        }
    }
}
