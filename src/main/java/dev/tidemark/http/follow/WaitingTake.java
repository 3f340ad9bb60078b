package dev.tidemark.http.follow;

import dev.tidemark.access.Right;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Settle;
import dev.tidemark.group.Take;
import dev.tidemark.group.Taken;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.group.GroupJson;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.runtime.VertxContexts;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.List;

/** One take over HTTP, until its response. The take is withdrawn if its client disconnects or loses its right. Used on the connection's event loop. */
final class WaitingTake {
    /** Most acknowledgements that a take keeps while it waits. */
    private static final int ACKS_KEPT_MAX = 256;

    private final Exchange exchange;
    private final Groups groups;
    private final GroupCalls calls;
    private final GroupId group;
    private Take take;
    private boolean withdrawn;

    /** Completes when the take keeps no long list of acknowledgements any more. */
    Future<Void> acknowledged = Future.succeededFuture();

    WaitingTake(Exchange exchange, Groups groups, GroupCalls calls, GroupId group, Take take) {
        this.exchange = exchange;
        this.groups = groups;
        this.calls = calls;
        this.group = group;
        this.take = take;
    }

    /**
     * @param whenOver runs once, before the response
     */
    void start(Runnable whenOver) {
        exchange.onAbandoned(this::withdraw);
        if (take.waitMs() > 0) {
            // A killed client looks like one that has only closed its sending side. Netty reports that outside the
            // Vert.x context.
            Context context = Vertx.currentContext();
            exchange.onInputEnd = () -> VertxContexts.dispatch(context, this::withdraw);
        }
        exchange.onResult(calls.once(this::call), result -> {
            whenOver.run();
            exchange.onInputEnd = null;
            if (result.succeeded()) {
                exchange.guard(() -> respond(result.result()));
            } else {
                exchange.refuse(result.cause());
            }
        });
        if (exchange.onInputEnd != null && exchange.peer.backPressure.inputEnded) {
            withdraw();
        }
    }

    /** Sends the take. A long list of acknowledgements goes first in a call of its own, because each node on the way keeps a call in memory until its end. */
    private Future<Taken> call() {
        if (take.ack().size() <= ACKS_KEPT_MAX) {
            return groups.take(group, take);
        }
        Promise<Void> stored = Promise.promise();
        groups.settle(group, Settle.of(Settle.Verb.ACK, take.consumer(), take.ack()))
                .<Void>mapEmpty()
                .onComplete(stored);
        acknowledged = stored.future();
        take = take.withoutAck();
        Future<Taken> taken = groups.take(group, take);
        return acknowledged.onFailure(failure -> withdraw()).compose(done -> taken);
    }

    private void respond(Taken taken) {
        checkRight();
        if (!exchange.peer.backPressure.admitsResponse(GroupJson.bytes(taken))
                && taken.gaps().isEmpty()) {
            withdraw();
            exchange.refuse(exchange.peer.backPressure.clients().refusal(MemoryUse.RESPONSES));
        }
        if (!withdrawn && !exchange.hasEnded()) {
            exchange.json(200, GroupJson.taken(taken));
            return;
        }
        if (!taken.events().isEmpty()) {
            // The first withdrawal may have overtaken the take.
            sendWithdrawal();
        }
        exchange.json(
                200, GroupJson.taken(new Taken(taken.generation(), List.of(), List.of(), taken.gaps(), false, false)));
    }

    /** Refuses the request if its token was revoked meanwhile. */
    void checkRight() {
        try {
            exchange.caller().require(Right.CONSUME, group.stream());
        } catch (Problem missing) {
            withdraw();
            exchange.refuse(missing);
        }
    }

    /** Ends the wait and the connection. The take is refused, because a client would come back at once after an empty response. */
    void makeRoom() {
        if (exchange.hasEnded() || exchange.isResponding()) {
            return;
        }
        exchange.refuseAndClose(ProblemJson.of(Problem.unavailable(
                Problem.Stored.UNKNOWN, "there are too many connections (limits.connections); repeat the take")));
        withdraw();
    }

    /** Ends the wait. A client that is still connected gets a response without events. */
    void withdraw() {
        if (!withdrawn) {
            withdrawn = true;
            sendWithdrawal();
        }
    }

    private void sendWithdrawal() {
        calls.releaseEvents(() -> groups.withdraw(group, take.consumer(), take.ticket()));
    }
}
