package dev.tidemark.resp.command;

import dev.tidemark.access.Right;
import dev.tidemark.event.Limits;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.AppendRequest;
import dev.tidemark.ingest.ReadyEvents;
import dev.tidemark.resp.connection.Client;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.connection.RespConnection;
import dev.tidemark.resp.connection.Transaction;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.ReplyWriter;
import dev.tidemark.resp.protocol.Request;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * {@code XADD key [NOMKSTREAM] [MAXLEN …] id field value …}, for all requests of a pipeline or a transaction. Those with {@code *} are one append. An entry
 * with an id from the client is an import, and is appended alone. So is an entry with {@code IDMP}.
 */
public final class AddCommand {
    /** Most tries of {@code ms-*}, between which other clients may take the next id. */
    private static final int TRIES_MAX = 20;

    private final Reply reply;
    private final CommandPorts ports;
    private final WritePorts writing;
    private final StreamName name;
    private final List<Addition> additions;
    private final Promise<Void> done = Promise.promise();

    private AddCommand(Reply reply, CommandPorts ports, WritePorts writing, StreamName name, List<Addition> additions) {
        this.reply = reply;
        this.ports = ports;
        this.writing = writing;
        this.name = name;
        this.additions = additions;
    }

    static Future<Void> run(Reply reply, CommandPorts ports, WritePorts writing) {
        Transaction transaction = reply.transaction();
        if (transaction == null) {
            return reply.with(
                    store(reply, reply.requests, ports, writing), all -> all.forEach(one -> one.accept(reply.out)));
        }
        return reply.with(
                storeAllOf(transaction, reply, ports, writing),
                ended -> reply.requests.forEach(
                        each -> Objects.requireNonNull(transaction.added).next().accept(reply.out)));
    }

    /** Stores the entries of a transaction, unless that was tried already. */
    public static Future<Void> storeAllOf(
            Transaction transaction, Reply reply, CommandPorts ports, WritePorts writing) {
        if (transaction.added != null || transaction.additions.isEmpty()) {
            return Future.succeededFuture();
        }
        return reply.with(store(reply, transaction.additions, ports, writing), all -> {
            transaction.added = List.<Consumer<ReplyWriter>>copyOf(all).iterator();
            transaction.lacksEntries = !all.stream().allMatch(Addition::isStored);
        });
    }

    /** Refuses a queued {@code XADD} that can't share an append with the transaction's earlier ones. */
    static void checkQueued(Request request, Transaction transaction, Limits limits) {
        List<Request> before = transaction.additions;
        if (!before.isEmpty() && !Arrays.equals(before.get(0).word(1), request.word(1))) {
            throw transaction.refuse("only XADDs to one key are stored all or nothing; use a transaction for each key,"
                    + " or a pipeline without MULTI");
        }
        if (before.size() == limits.batchEventsMax()) {
            throw transaction.refuse("a transaction may have " + before.size()
                    + " XADDs (limits.batch_events); send fewer, or a pipeline without MULTI");
        }
        if (!before.isEmpty()
                && (has(request, AddOptions::once) || (before.size() == 1 && has(before.get(0), AddOptions::once)))) {
            throw transaction.refuse(
                    "an XADD with IDMP must be the only XADD of its transaction; use a pipeline without MULTI");
        }
        if (has(request, AddOptions::id)) {
            throw transaction.refuse("an XADD with an id of its own can't be in a transaction; send it without MULTI");
        }
    }

    private static boolean has(Request request, Function<AddOptions, @Nullable Object> option) {
        try {
            return option.apply(AddOptions.parse(request, true)) != null;
        } catch (ErrorReply toldByExec) {
            return false;
        }
    }

    /** Stores the entries of these requests. Completes when each request has its outcome. */
    private static Future<List<Addition>> store(
            Reply reply, List<Request> requests, CommandPorts ports, WritePorts writing) {
        List<Addition> additions = new ArrayList<>(requests.size());
        requests.forEach(request -> additions.add(new Addition(request, writing.limits())));
        StreamName name;
        try {
            name = Client.name(requests.get(0).word(1));
            reply.client.must(Right.WRITE, name);
        } catch (Problem refused) {
            additions.forEach(addition -> addition.failed(ErrorReply.of(refused)));
            return Future.succeededFuture(additions);
        }
        AddCommand add = new AddCommand(reply, ports, writing, name, additions);
        add.storeFrom(0);
        return add.done.future().map(additions);
    }

    // ---- appends

    private void storeFrom(int from) {
        List<Addition> batch = new ArrayList<>();
        int next = from;
        for (; next < additions.size(); next++) {
            Addition addition = additions.get(next);
            if (!addition.isOpen()) {
                continue;
            }
            if (!batch.isEmpty() && (addition.goesAlone() || batch.get(0).goesAlone())) {
                break;
            }
            batch.add(addition);
        }
        if (batch.isEmpty()) {
            done.complete();
            return;
        }
        int behind = next;
        Future<Void> stored =
                Future.succeededFuture(batch).compose(this::applyNoMkStream).compose(rest -> append(rest, TRIES_MAX));
        reply.on(stored.transform(ended -> Future.succeededFuture(ended)), done, ended -> {
            if (ended.failed()) {
                fail(batch, ended.cause());
            }
            if (behind == additions.size()) {
                done.complete();
            } else {
                reply.later(done, () -> storeFrom(behind));
            }
        });
    }

    /** Handles the leading additions with {@code NOMKSTREAM}, which get no id if the stream doesn't exist. Returns the additions to append. */
    private Future<List<Addition>> applyNoMkStream(List<Addition> batch) {
        int leading = (int) batch.stream().takeWhile(one -> !one.creates()).count();
        if (leading == 0 || leading == batch.size()) {
            return Future.succeededFuture(batch);
        }
        return ports.keyspace().names().has(name).map(exists -> {
            batch.subList(0, exists ? 0 : leading).forEach(Addition::foundNoStream);
            return batch.subList(exists ? 0 : leading, batch.size());
        });
    }

    private Future<Void> append(List<Addition> batch, int tries) {
        Addition first = batch.get(0);
        if (first.hasOwnId()) {
            checkImport();
        }
        List<NewEvent> events = new ArrayList<>(batch.size());
        batch.forEach(addition -> events.add(addition.event()));
        boolean creates = batch.get(0).creates();
        return writing.writes()
                .store(new ReadyEvents(
                        name, AppendRequest.WHOLE, events, reply.client.connection(), creates, first.key()))
                .compose(
                        ids -> {
                            ports.refusals().appendSucceeded();
                            for (int i = 0; i < batch.size(); i++) {
                                batch.get(i).stored(ids.get(i));
                            }
                            return Future.succeededFuture();
                        },
                        failure -> {
                            EventId last = lastIdIn(failure);
                            return last != null && tries > 1 && first.tryMoveAfter(last)
                                    ? append(batch, tries - 1)
                                    : Future.failedFuture(failure);
                        });
    }

    private void checkImport() {
        try {
            reply.client.must(Right.ADMIN, name);
        } catch (Problem refused) {
            throw refused.saying("an id of your own is an import, which needs the right 'admin'; send * as the id");
        }
    }

    // ---- failures

    private void fail(List<Addition> batch, Throwable failure) {
        ports.refusals().appendFailed(failure);
        Addition first = batch.get(0);
        ErrorReply error = first.hasOwnId() && is(Problem.Kind.NONMONOTONIC, failure)
                ? notImportable(Objects.requireNonNull(first.event().importId()), lastIdIn(failure))
                : error(failure);
        for (Addition addition : batch) {
            if (addition.isOpen() && !addition.creates() && Problem.isNotFound(failure)) {
                addition.foundNoStream();
            } else if (addition.isOpen()) {
                addition.failed(error);
            }
        }
    }

    private static boolean is(Problem.Kind kind, Throwable failure) {
        return failure instanceof Problem problem && problem.kind() == kind;
    }

    /** Returns the stream's last id, if the failure is the refusal of an imported id and names it; otherwise null. */
    private static @Nullable EventId lastIdIn(Throwable failure) {
        return failure instanceof Problem problem && problem.fields().get("last") instanceof String last
                ? EventId.parseOrNull(last)
                : null;
    }

    private static ErrorReply notImportable(EventId id, @Nullable EventId last) {
        return ErrorReply.error(
                last != null && id.compareTo(last) <= 0
                        ? "The ID specified in XADD is equal or smaller than the target stream top item"
                        : "the id " + id.position() + " is ahead of the server's clock; send * as the id");
    }

    /** Builds the reply for a failed append. The client is asked to retry only if the append has certainly stored nothing. */
    static ErrorReply error(Throwable failure) {
        Problem problem = failure instanceof Problem known ? known : null;
        if (problem == null || mayHaveStored(problem)) {
            return ErrorReply.error("the entry may have been stored: "
                    + RespConnection.error(failure).text().split(" ", 2)[1]);
        }
        if (problem.kind() == Problem.Kind.CONFLICT) {
            return new ErrorReply("READONLY " + problem.detail());
        }
        return problem.kind().retryable() ? new ErrorReply("TRYAGAIN " + problem.detail()) : ErrorReply.of(problem);
    }

    private static boolean mayHaveStored(Problem problem) {
        Object stored = problem.fields().get("stored");
        return stored == null
                ? problem.kind() == Problem.Kind.UNAVAILABLE || problem.kind() == Problem.Kind.INTERNAL
                : !stored.equals(Problem.Stored.NO.text());
    }
}
