package dev.tidemark.spread;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.Seam;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * The states of a spread stream's members at one time, and the positions of the whole stream that follow from them.
 *
 * @param states by member; empty for one that didn't respond
 */
public record MemberStates(Spread spread, List<Optional<MemberCalls.MemberState>> states) {
    /** A copy in which newer states replace the old ones. */
    MemberStates updated(List<Optional<MemberCalls.MemberState>> newer) {
        return new MemberStates(
                spread,
                members().mapToObj(i -> newer.get(i).or(() -> states.get(i))).toList());
    }

    /** A copy without the states of some members. */
    public MemberStates without(IntPredicate lost) {
        return new MemberStates(
                spread,
                members()
                        .mapToObj(i -> lost.test(i) ? Optional.<MemberCalls.MemberState>empty() : states.get(i))
                        .toList());
    }

    private IntStream members() {
        return IntStream.range(0, spread.members());
    }

    public boolean has(int member) {
        return states.get(member).isPresent();
    }

    public List<Integer> missing() {
        return members().filter(member -> !has(member)).boxed().toList();
    }

    /** The members that are missing, or that may have newer events than they know. */
    public List<Integer> unsure() {
        return members()
                .filter(member -> states.get(member)
                        .filter(state -> state.own().current())
                        .isEmpty())
                .boxed()
                .toList();
    }

    /** True if a member has reported a frontier below a position. */
    boolean isBelow(int member, Position position) {
        return states.get(member)
                .filter(state -> state.own().seam().frontier().isBefore(position))
                .isPresent();
    }

    /** Position up to which retention has removed a member's events. */
    public Position expired(int member) {
        return states.get(member).map(state -> state.own().expired()).orElse(Position.ZERO);
    }

    private Position highest(Function<MemberCalls.MemberState, Position> of) {
        return states.stream().flatMap(Optional::stream).map(of).reduce(Position.ZERO, Position::max);
    }

    private List<Seam> seams() {
        return states.stream()
                .flatMap(Optional::stream)
                .map(state -> state.own().seam())
                .toList();
    }

    /** The newest event, or the end of a later loss. */
    public Position newest() {
        return highest(state -> state.own().seam().tail());
    }

    /** The highest position that a reader can have reached. */
    Position furthest() {
        return Position.max(newest(), highest(state -> state.own().seam().frontier()));
    }

    /** The lowest frontier of the members that have responded; {@link Position#MAX} if none has. */
    public Position lowestFrontier() {
        return seams().stream().map(Seam::frontier).reduce(Position.MAX, Position::min);
    }

    /**
     * The position up to which the order is final, and up to which the members had all their events when they
     * responded. While a member is missing, this is at most the last position that all frontiers were known to have
     * passed.
     */
    public Position frontier() {
        Position others = missing().isEmpty() ? newest() : highest(MemberCalls.MemberState::sealed);
        return Position.min(others, lowestFrontier());
    }

    /** The highest position that any member has pruned. The stream begins there, so that its beginning has no holes. */
    public Position expired() {
        return highest(state -> state.own().expired());
    }

    private LongStream each(ToLongFunction<MemberCalls.MemberState> of) {
        return states.stream().flatMap(Optional::stream).mapToLong(of);
    }

    /** The latest lead that any member knows; see {@link Alignment}. */
    long proposedMs() {
        return each(MemberCalls.MemberState::proposedMs).reduce(0, Math::max);
    }

    /** The latest lead that all members know. The state of a node that may have lost its member doesn't count. */
    long agreedMs() {
        long heardByAll = unsure().isEmpty()
                ? each(MemberCalls.MemberState::proposedMs).min().orElse(0)
                : 0;
        return each(MemberCalls.MemberState::caughtUpMs).reduce(heardByAll, Math::max);
    }

    /**
     * The news that asks members to reach an event. Includes the agreed lead, for a member that couldn't query the
     * others at its start.
     */
    MemberCalls.News news(Position newest) {
        return new MemberCalls.News(newest, frontier(), agreedMs(), 0);
    }

    private Position ownEarliest(int member) {
        return states.get(member).map(state -> state.own().seam().earliest()).orElse(Position.ZERO);
    }

    /** True if a member still has events at or below {@link #expired}. */
    boolean hasExpired(int member) {
        return ownEarliest(member).isAfter(Position.ZERO)
                && !ownEarliest(member).isAfter(expired());
    }

    /** The earliest event, or a position below it while a member {@link #hasExpired}. */
    public Position earliest() {
        return earliest(member -> expired().next());
    }

    /** @param firstKept returns the first event above {@link #expired} of a member that {@link #hasExpired} */
    Position earliest(IntFunction<Position> firstKept) {
        return members()
                .mapToObj(member -> hasExpired(member) ? firstKept.apply(member) : ownEarliest(member))
                .filter(Position.ZERO::isBefore)
                .reduce(Position::min)
                .orElse(Position.ZERO);
    }

    /** The seam of the whole stream. */
    public Seam seam() {
        return seam(earliest());
    }

    Seam seam(Position earliest) {
        List<Seam> seams = seams();
        List<Gap> losses = new ArrayList<>();
        members()
                .forEach(member -> states.get(member)
                        .ifPresent(state -> state.own().seam().losses().forEach(loss -> losses.add(loss.of(member)))));
        losses.sort(Comparator.comparing(Gap::from));
        return new Seam(
                earliest,
                watermark(seams),
                first(seams, Seam::firstLive),
                frontier(),
                newest(),
                sum(seams, Seam::liveEvents),
                sum(seams, Seam::archivedEvents),
                sum(seams, Seam::appended),
                sum(seams, Seam::liveBytes),
                sum(seams, Seam::archiveBytes),
                sum(seams, Seam::newestFileBytes),
                seams.stream().mapToLong(Seam::foldLagMs).reduce(0, Math::max),
                lastFold(seams),
                sum(seams, Seam::overRetained),
                losses,
                spread.generation(),
                missing(),
                null,
                seams.stream()
                        .map(Seam::erased)
                        .filter(Objects::nonNull)
                        .reduce(Seam.Erased::and)
                        .orElse(null));
    }

    /**
     * The position up to which every event is archived. A member that has archived all its events counts with its
     * frontier.
     */
    private Position watermark(List<Seam> seams) {
        Position highest = seams.stream().map(Seam::watermark).reduce(Position.ZERO, Position::max);
        return missing().isEmpty()
                ? seams.stream()
                        .map(seam -> seam.tail().isAfter(seam.watermark()) ? seam.watermark() : seam.frontier())
                        .reduce(highest, Position::min)
                : Position.ZERO;
    }

    /** A fold that failed, or else the last one. */
    private static Seam.LastFold lastFold(List<Seam> seams) {
        return seams.stream()
                .map(Seam::lastFold)
                .max(Comparator.comparing((Seam.LastFold fold) -> fold.outcome().equals("failed"))
                        .thenComparingLong(Seam.LastFold::atMs))
                .orElse(new Seam.LastFold("none", 0, ""));
    }

    private static Position first(List<Seam> seams, Function<Seam, Position> of) {
        return seams.stream()
                .map(of)
                .filter(Position.ZERO::isBefore)
                .reduce(Position::min)
                .orElse(Position.ZERO);
    }

    private static long sum(List<Seam> seams, ToLongFunction<Seam> of) {
        return seams.stream().mapToLong(of).sum();
    }
}
