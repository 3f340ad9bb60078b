package dev.tidemark.http.forward;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.durable.DurableHeaders;
import dev.tidemark.http.durable.DurableRoutes;
import dev.tidemark.http.exchange.Accept;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.follow.WebSocketFrames;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.net.NetSocket;
import io.vertx.core.streams.ReadStream;
import io.vertx.core.streams.WriteStream;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A request that is forwarded to the owner of its shard, and the response on its way back. The request is retried only if it is a read, or if it certainly had
 * no effect. Retries end when the client has disconnected or the time is up.
 */
final class ForwardedRequest {
    /** Status with which a node reports that it doesn't have the shard, and has done nothing. */
    static final int MISDIRECTED = 421;

    /** Pause before the next attempt to find an owner. */
    private static final long RETRY_MS = 10;

    /** Heap that a connection to a node takes at most while its client reads too slowly: Vert.x reads 16 pieces ahead. */
    private static final int READ_AHEAD_BYTES = 16 * NodeConnections.PIECE_BYTES;

    /** Time for a client to read the last frames of a WebSocket that the owner has closed. */
    private static final long LAST_FRAMES_MS = 5_000;

    /** Close code that asks a client to reconnect with its cursor. */
    private static final short RECONNECT_CODE = ProblemJson.closeCode(Problem.Kind.UNAVAILABLE);

    private final Exchange exchange;
    private final HttpServerResponse response;
    private final StreamName stream;
    private final Routing routing;
    private final NodeConnections nodes;
    private final Set<ForwardedRequest> followers;
    private final boolean upgrades;
    private final boolean follows;
    private final long untilNs;
    private final Lease readAhead;
    private Buffer body;

    /** The route of the last attempt. */
    private Routing.Route route;

    /** The request that is under way to another node; null if there is none. */
    private @Nullable HttpClientRequest sent;

    /** True once this node responds to the request itself. */
    private boolean withdrawn;

    /** Asks the owner to end a subscription after its last whole message. Null before the subscription begins, and once that was asked. */
    private @Nullable Runnable askForEnd;

    /**
     * @param followers contains this request while it is a running subscription
     * @param holdMs time for which the request may wait for an owner
     */
    ForwardedRequest(
            Exchange exchange,
            Buffer body,
            StreamName stream,
            Routing routing,
            NodeConnections nodes,
            Set<ForwardedRequest> followers,
            long holdMs) {
        this.exchange = exchange;
        this.body = body;
        readAhead = exchange.peer.backPressure.clients().lease(MemoryUse.FORWARDS);
        this.stream = stream;
        this.routing = routing;
        route = routing.of(exchange, stream);
        this.nodes = nodes;
        this.followers = followers;
        response = exchange.response;
        untilNs = nodes.clock.monotonicNs() + holdMs * 1_000_000;
        upgrades = upgrades(exchange);
        follows = follows(exchange) || DurableRoutes.isLiveRead(exchange);
    }

    private static boolean upgrades(Exchange exchange) {
        return exchange.target.isBelowStream("/subscribe") && exchange.request.canUpgradeToWebSocket();
    }

    /** True if a request asks for a subscription. */
    static boolean follows(Exchange exchange) {
        return upgrades(exchange)
                || (exchange.onlyReads()
                        && exchange.target.isBelowStream("/events")
                        && Accept.of(exchange.request.getHeader(HttpHeaders.ACCEPT)) == Accept.EVENT_STREAM);
    }

    /** The error for a request whose outcome is unknown. */
    static Problem brokenOff(int shard) {
        return Problem.unavailable(
                Problem.Stored.UNKNOWN,
                "the owner of shard " + shard + " broke off; it may have done what was asked, or not");
    }

    // ---- the request

    /** False for a subscription that was refused, because it found no place. */
    boolean isAdmitted() {
        return !follows
                || exchange.takesPlace((why, retryMs) -> {
                    if (askForEnd == null) {
                        refuse(Problem.unavailable(Problem.Stored.NO, why).with("retry_after_ms", retryMs));
                    } else {
                        end();
                    }
                });
    }

    void forward() {
        String url = nodes.shards.url(route.shard());
        if (url == null) {
            forwardLater();
        } else {
            nodes.prepare(exchange, url, follows).onComplete(this::send, this::notSent);
        }
    }

    private void notSent(Throwable failure) {
        String rejection = NodeTrust.rejection(failure);
        if (rejection == null) {
            forwardLater();
        } else {
            refuse(Problem.unavailable(
                    Problem.Stored.NO,
                    "the certificate of the node with shard " + route.shard() + " isn't accepted (" + rejection
                            + "); nothing was stored"));
        }
    }

    /**
     * Forwards after a pause. The deadline is checked after the pause, because the client may disconnect meanwhile, and this process may be paused for much
     * longer.
     */
    void forwardLater() {
        nodes.vertx.setTimer(RETRY_MS, id -> {
            if (withdrawn) {
                return;
            }
            if (isAbandoned() || nodes.clock.monotonicNs() - untilNs >= 0) {
                String awaited = nodes.shards.awaited(route.shard());
                refuse(Problem.unavailable(
                        Problem.Stored.NO,
                        "no node serves shard " + route.shard() + " now"
                                + (awaited.isEmpty() ? "" : ": it waits for " + awaited) + "; nothing was stored"));
            } else {
                route = routing.of(exchange, stream);
                forward();
            }
        });
    }

    /** True if the client may have gone, and may have sent the request to another node. */
    private boolean isAbandoned() {
        return exchange.hasEnded() || exchange.peer.backPressure.inputEnded;
    }

    private void send(HttpClientRequest onward) {
        if (exchange.hasEnded() || withdrawn) {
            releaseBody();
            onward.reset();
            return;
        }
        sent = onward;
        Routing.write(route, onward.headers());
        exchange.onAbandoned(() -> {
            readAhead.release();
            followers.remove(this);
            onward.reset();
        });
        if (upgrades) {
            onward.putHeader(HttpHeaders.CONNECTION, HttpHeaders.UPGRADE);
            onward.putHeader(HttpHeaders.UPGRADE, HttpHeaders.WEBSOCKET);
        }
        (upgrades ? onward.connect() : onward.send(body)).onComplete(this::relayResponse, this::broken);
    }

    /** Handles a connection that broke before a response came. */
    private void broken(Throwable failure) {
        if (exchange.onlyReads()) {
            forwardLater();
        } else {
            refuse(brokenOff(route.shard()).causedBy(failure));
        }
    }

    /** Withdraws a read, so that this node can respond itself. Returns false if it is too late for that. */
    boolean withdraw() {
        if (isTooLate()) {
            return false;
        }
        withdrawn = true;
        if (sent != null) {
            sent.reset();
        }
        return true;
    }

    private void refuse(Problem problem) {
        if (withdrawn) {
            return;
        }
        releaseBody();
        if (follows) {
            exchange.refuseAndClose(ProblemJson.of(problem));
        } else {
            exchange.refuse(problem);
        }
    }

    private void releaseBody() {
        body = Buffer.buffer(0);
        exchange.body.release();
    }

    /** Ends a subscription in order. May be called more than once. */
    void end() {
        Runnable ask = askForEnd;
        askForEnd = null;
        if (ask != null) {
            ask.run();
        }
    }

    /** Ends the client's connection at once. */
    void cut() {
        followers.remove(this);
        exchange.peer.abort();
    }

    // ---- the response

    private void relayResponse(HttpClientResponse reply) {
        reply.exceptionHandler(NodeConnections::broke);
        routing.learn(stream, reply.headers());
        if (upgrades && reply.statusCode() != 101) {
            // A request for an upgrade never ends, so the pool wouldn't get the connection back.
            reply.end().onComplete(ended -> reply.request().connection().close());
        }
        if (reply.statusCode() == MISDIRECTED) {
            sent = null;
            nodes.shards.outdated();
            forwardLater();
            return;
        }
        releaseBody();
        String length = reply.getHeader(HttpHeaders.CONTENT_LENGTH);
        boolean empty = exchange.isHead() || reply.statusCode() == 204;
        if (isTooLate()) {
            reply.request().connection().close();
        } else if (reply.statusCode() == 101) {
            tunnel(reply);
        } else if (empty || (length != null && Long.parseLong(length) <= NodeConnections.PIECE_BYTES)) {
            reply.body().onComplete(content -> relayWhole(reply, content), this::broken);
        } else if (follows
                || !exchange.onlyReads()
                || readAhead.tryHold(
                        length == null ? READ_AHEAD_BYTES : Math.min(READ_AHEAD_BYTES, Long.parseLong(length)))) {
            relayInPieces(reply, length == null);
        } else {
            reply.request().connection().close();
            refuse(exchange.peer.backPressure.clients().refusal(MemoryUse.FORWARDS));
        }
    }

    /** True if another node's response isn't needed any more: the request was withdrawn, the client has disconnected, or a response has begun already. */
    private boolean isTooLate() {
        return withdrawn || exchange.hasEnded() || response.headWritten();
    }

    private void copyHead(HttpClientResponse reply) {
        ForwardedHeaders.copy(reply.headers(), response.headers());
        if (exchange.target.isDurable() && reply.statusCode() == 201) {
            // The owner doesn't know which host the client has called.
            DurableHeaders.location(exchange);
        }
        exchange.recordStatus(reply.statusCode());
        response.setStatusCode(reply.statusCode());
    }

    private void relayWhole(HttpClientResponse reply, Buffer content) {
        if (!isTooLate()) {
            copyHead(reply);
            exchange.frame(false);
            response.end(content);
        }
    }

    private void relayInPieces(HttpClientResponse reply, boolean chunked) {
        copyHead(reply);
        exchange.frame(chunked);
        // Of the protocol's responses, only event streams have no length.
        WholeEvents events = follows && chunked && exchange.target.isDurable() ? new WholeEvents(readAhead) : null;
        relay(reply, response, events == null ? response::write : piece -> events.add(piece, response::write));
        if (follows) {
            followers.add(this);
            askForEnd = () -> NodeConnections.endOutput(reply.request().connection());
            exchange.onInputEnd = this::end;
            if (exchange.peer.backPressure.inputEnded) {
                end();
            }
        }
        reply.end().onComplete(ended -> {
            followers.remove(this);
            exchange.peer.backPressure.keepsEvents(0);
            readAhead.release();
            if (ended.failed() && (events == null || !events.mayEnd())) {
                exchange.peer.close();
            } else if (!exchange.hasEnded()) {
                response.end();
            }
        });
    }

    private void tunnel(HttpClientResponse reply) {
        NetSocket owner = reply.netSocket().pause();
        copyHead(reply);
        response.putHeader(HttpHeaders.CONNECTION, HttpHeaders.UPGRADE);
        followers.add(this);
        var unused = exchange.peer.channel.closeFuture().addListener(closed -> {
            followers.remove(this);
            owner.close();
        });
        owner.closeHandler(closed -> nodes.vertx.setTimer(LAST_FRAMES_MS, id -> cut()));
        exchange.peer.watchTunnel();
        exchange.toTunnel(owner::write)
                .onComplete(
                        client -> {
                            relay(client.exceptionHandler(failure -> cut()), owner, owner::write);
                            relay(owner.exceptionHandler(failure -> cut()), client, client::write);
                            owner.endHandler(ended -> client.close()).resume();
                            askForEnd = () -> closeAsClient(client, owner);
                        },
                        failure -> cut());
    }

    /** Ends a tunnel in order. Only the owner knows where its frames end, so it gets a close frame in the client's name, and its echo reaches the client. */
    private static void closeAsClient(NetSocket client, NetSocket owner) {
        client.handler(dropped -> {});
        owner.write(Buffer.buffer(WebSocketFrames.closeOfClient(RECONNECT_CODE)));
    }

    /** Copies bytes as fast as the receiver reads them. Bytes that wait meanwhile count as the client's memory. */
    private void relay(ReadStream<Buffer> from, WriteStream<Buffer> to, Consumer<Buffer> write) {
        from.handler(piece -> {
            if (!exchange.peer.channel.isActive()) {
                return;
            }
            write.accept(piece);
            if (to.writeQueueFull()) {
                from.pause();
                exchange.peer.backPressure.keepsEvents(readAhead.bytes() > 0 ? 0 : READ_AHEAD_BYTES);
                to.drainHandler(drained -> {
                    exchange.peer.backPressure.keepsEvents(0);
                    from.resume();
                });
            }
        });
    }
}
