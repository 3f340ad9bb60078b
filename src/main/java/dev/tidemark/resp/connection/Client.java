package dev.tidemark.resp.connection;

import dev.tidemark.access.AccessControl;
import dev.tidemark.access.Caller;
import dev.tidemark.access.Right;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Request;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The state of a connection's client: its token, the streams that it may see, and the name and protocol that it has chosen. */
public final class Client {
    /** Unique number of the connection within this process. */
    public final long number;
    /** Name that the client has given its connection; empty for none. */
    public String name = "";
    /** Version of the protocol that the client wants, 2 or 3. */
    public int protocol = 2;
    /** The requests since {@code MULTI}; null if there is no transaction. */
    public @Nullable Transaction transaction;

    /** The gaps that were reported to this client. Empty unless {@code resp.on_gap} is {@code once}. */
    public final ReportedGaps gaps = new ReportedGaps();

    private final String address;
    private final AccessControl access;

    private Caller caller;

    public Client(long number, String address, AccessControl access) {
        this.number = number;
        this.address = address;
        this.access = access;

        caller = access.caller(null);
    }

    /** Forgets the client's name, protocol, transaction and token. */
    public void reset() {
        name = "";
        protocol = 2;
        transaction = null;
        caller = access.caller(null);
    }

    /**
     * Records that a request was refused. A refused {@code EXEC} or {@code DISCARD} ends the transaction, and any other refusal makes its {@code EXEC} fail.
     */
    void refused(Request request) {
        if (request.is(0, "exec") || request.is(0, "discard")) {
            transaction = null;
        } else if (transaction != null) {
            transaction.refuse();
        }
    }

    /** Heap that the requests of the open transaction take. */
    long queuedBytes() {
        return transaction == null ? 0 : transaction.bytes();
    }

    /** True if the client has presented a valid token, or needs none. */
    public boolean isKnown() {
        return caller.isKnown();
    }

    /** See {@link Caller#requireKnown}. */
    public void requireKnown() {
        caller.requireKnown();
    }

    /** True if there is a stream that the client may append to. */
    boolean isWriter() {
        return caller.isWriter();
    }

    /** See {@link Caller#require(Right, StreamName)}. */
    public void must(Right right, StreamName name) {
        caller.require(right, name);
    }

    /** Returns a name for this connection that is unique in the process. */
    public String connection() {
        return address + "#resp" + number;
    }

    /**
     * Switches to a token. If that token isn't valid, the previous one stays in force.
     *
     * @throws ErrorReply as Redis refuses a wrong password
     */
    public void authenticate(String token) {
        Caller shown = access.caller(token);
        if (!shown.isKnown() && !shown.isSuspended()) {
            throw new ErrorReply("WRONGPASS invalid username-password pair or user is disabled.");
        }
        shown.requireKnown();
        caller = shown;
    }

    /** The client for {@code ClientLimits}: its token, or its address where there are no tokens. */
    public String identity() {
        return access.isOpen() ? address : "token " + caller.name();
    }

    /**
     * The name of the stream that a key stands for. Null if the key isn't a valid name, or not one that the client may read.
     *
     * @throws Problem {@link Problem.Kind#UNAUTHORIZED} if the token isn't valid any more
     */
    public @Nullable StreamName stream(byte[] key) {
        StreamName name = nameOrNull(key);
        return name != null && caller.mayRead(name) ? name : null;
    }

    /**
     * The name that a key stands for, whatever the rights are.
     *
     * @throws Problem if no stream of users can have it
     */
    public static StreamName name(byte[] key) {
        return StreamName.ofUser(Request.exactText(key));
    }

    /** Like {@link #name(byte[])}, but returns null for an invalid name. */
    public static @Nullable StreamName nameOrNull(byte[] key) {
        try {
            return name(key);
        } catch (Problem noName) {
            return null;
        }
    }

    /** The beginnings of the names that the client may read. */
    public List<String> readable() {
        return caller.readable();
    }
}
