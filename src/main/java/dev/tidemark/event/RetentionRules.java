package dev.tidemark.event;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Decides which of a stream's oldest pieces its limits remove. A <i>piece</i> is a roll file or a segment, and goes only
 * as a whole. The disk, the tier, the head of a spread stream and a restore all ask here, so a stream keeps its history
 * when it moves between them. Pure.
 *
 * <table>
 *   <caption>The oldest piece, while the stream is larger than its limit</caption>
 *   <tr><th>the piece is</th><th>it goes</th></tr>
 *   <tr><td>the file of one day or hour</td><td>at once</td></tr>
 *   <tr><td>at most a tenth of the limit</td><td>at once</td></tr>
 *   <tr><td>larger, as from before the limit was set</td><td>when the later pieces have nine tenths of the limit</td></tr>
 * </table>
 *
 * <p>A piece also goes when its last event is too old. The caller never offers the newest piece, nor one that an upload,
 * a collection or a start still needs.
 *
 * @param bytesMax {@link Units#NONE} for no limit
 * @param olderThan events before this position are too old; {@link Position#ZERO} if none is
 */
public record RetentionRules(long bytesMax, Position olderThan) {
    /**
     * The oldest piece of a stream.
     *
     * @param newest the time of its last event, from which its age counts
     * @param longBytes the size of its events; 0 if they are known to be of one day or hour
     * @param laterBytes the size of the pieces that have only later events
     */
    public record Oldest(Position newest, long longBytes, long laterBytes) {}

    /** The rules of one archive at a time, in Unix milliseconds. A spread stream's head applies the size limit itself. */
    public static RetentionRules of(StreamSettings settings, long nowMs) {
        return new RetentionRules(settings.ownArchiveMaxBytes(), before(settings.archiveMaxAgeMs(), nowMs));
    }

    /** The first position that isn't older than an age; {@link Position#ZERO} if everything is younger. */
    public static Position before(long ageMs, long nowMs) {
        return ageMs < nowMs ? new Position(nowMs - ageMs, 0) : Position.ZERO;
    }

    /** The size at which a new file or segment stops taking later days. */
    public static long longBytesMax(long bytesMax) {
        return bytesMax / 10;
    }

    /** True if the oldest piece of a stream of this size goes. */
    public boolean removes(Oldest piece, long bytes) {
        boolean waits = piece.longBytes > longBytesMax(bytesMax) && piece.laterBytes < 9 * longBytesMax(bytesMax);
        return piece.newest.isBefore(olderThan) || (bytes > bytesMax && !waits);
    }

    /** True if the oldest piece goes, provided that it is of one day or hour. */
    public boolean mayRemove(Position newest, long bytes) {
        return removes(new Oldest(newest, 0, 0), bytes);
    }

    /**
     * The position up to which the members of a spread stream remove their pieces; {@link Position#ZERO} for none. Readers
     * get no member's events up to there, so a piece that reaches across that position doesn't count as kept.
     *
     * @param members each names its oldest pieces, until these have {@code namedBytes} or only its newest is left
     * @param shortThrough the pieces up to here are of one day or hour each, or those of such files
     */
    public Position cut(List<ArchiveSize> members, long namedBytes, Position shortThrough) {
        List<Member> all =
                members.stream().map(size -> new Member(size, namedBytes)).toList();
        List<Member> left = new ArrayList<>(all);
        long bytes = members.stream().mapToLong(ArchiveSize::bytes).sum();
        long freed = 0;
        Position cut = Position.ZERO;
        // Beyond namedBytes, a member may have an older piece that it hasn't named.
        for (left.removeIf(Member::isAtEnd); !left.isEmpty() && freed < namedBytes; left.removeIf(Member::isAtEnd)) {
            Member oldest = left.stream()
                    .min(Comparator.comparing(member -> member.next().through()))
                    .orElseThrow();
            ArchiveSize.Piece piece = oldest.next();
            long lost = all.stream().mapToLong(Member::nextBytes).sum();
            long longBytes = piece.through().isAfter(shortThrough) ? lost : 0;
            if (!removes(new Oldest(piece.through(), longBytes, bytes - freed - lost), bytes - freed)) {
                break;
            }
            cut = piece.through();
            freed += piece.bytes();
            oldest.removed++;
        }
        return cut;
    }

    /** A member whose first pieces are removed. */
    private static final class Member {
        private final List<ArchiveSize.Piece> named;

        /** The size of the newest piece, if it follows the named ones; otherwise 0. */
        private final long newestBytes;

        private int removed;

        Member(ArchiveSize size, long namedBytes) {
            named = size.oldest();
            long sum = named.stream().mapToLong(ArchiveSize.Piece::bytes).sum();
            newestBytes = sum < namedBytes ? size.bytes() - sum : 0;
        }

        boolean isAtEnd() {
            return removed == named.size();
        }

        ArchiveSize.Piece next() {
            return named.get(removed);
        }

        long nextBytes() {
            return isAtEnd() ? newestBytes : next().bytes();
        }
    }
}
