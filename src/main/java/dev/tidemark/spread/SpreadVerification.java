package dev.tidemark.spread;

import dev.tidemark.event.CheckProgress;
import dev.tidemark.event.Finding;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.Verification;
import io.vertx.core.Future;
import java.util.List;
import java.util.UUID;

/** Checks the members of a spread stream one after the other, and sums up. A member that can't be checked to its end is a finding. */
final class SpreadVerification implements Verification {
    private static final Step NOTHING = new Step(
            List.of(), false, new CheckProgress(List.of(), false, 0, 0, 0, 0, Position.ZERO, Position.ZERO), 0);

    private final SpreadStream stream;
    private final long check = UUID.randomUUID().getLeastSignificantBits();

    private int member;
    private int step;

    /** The sums of the members before this one. */
    private Step done = NOTHING;

    /** The last step of this member. */
    private Step last = NOTHING;

    SpreadVerification(SpreadStream stream) {
        this.stream = stream;
    }

    @Override
    public Generation generation() {
        return stream.spread.generation();
    }

    @Override
    public Future<Step> next() {
        int asked = step++;
        return stream.call(member, ArchiveCalls.class, (calls, id) -> calls.verify(id, check, asked))
                .recover(failure -> SpreadPorts.is(Problem.Kind.NOT_FOUND, failure)
                        ? Future.failedFuture(failure)
                        : Future.succeededFuture(unchecked(failure)))
                .map(this::took);
    }

    private Step unchecked(Throwable failure) {
        Finding finding = new Finding(
                Finding.Kind.UNREADABLE,
                "",
                Finding.NONE,
                Position.ZERO,
                "the member wasn't checked to its end: " + failure.getMessage());
        return new Step(List.of(finding), true, last.archive(), last.compared());
    }

    private Step took(Step own) {
        boolean end = own.end() && member == stream.members() - 1;
        Step sum = new Step(
                own.findings(), end, sum(done.archive(), own.archive(), end), done.compared() + own.compared(), member);
        last = own;
        if (own.end() && !end) {
            done = sum;
            last = NOTHING;
            member++;
            step = 0;
        }
        return sum;
    }

    private static CheckProgress sum(CheckProgress one, CheckProgress other, boolean end) {
        boolean bothBegin = !one.first().equals(Position.ZERO) && !other.first().equals(Position.ZERO);
        return new CheckProgress(
                List.of(),
                end,
                one.files() + other.files(),
                one.bytes() + other.bytes(),
                one.bytesTotal() + other.bytesTotal(),
                one.events() + other.events(),
                bothBegin ? Position.min(one.first(), other.first()) : Position.max(one.first(), other.first()),
                Position.max(one.last(), other.last()));
    }

    @Override
    public void stop() {
        // A member that doesn't get this call ends its check after a timeout.
        Future<Void> unused = stream.call(member, ArchiveCalls.class, (calls, id) -> calls.stopCheck(id, check));
    }
}
