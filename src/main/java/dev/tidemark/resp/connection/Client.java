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

/** A client on its connection: the token that it has shown, the streams that it may see, and what it has told about itself. */
public final class Client {
    /** Unique number of the connection within this process. */
    public final long number;
    /** Name that the client has given its connection; empty for none. */
    public String name = "";
    /** Version of the protocol that the client wants, 2 or 3. */
    public int protocol = 2;
    /** The requests since {@code MULTI}; null if there is no transaction. */
    public @Nullable Transaction transaction;

    /** Empty unless {@code resp.on_gap} is {@code once}. */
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

    /** Forgets all that the client has told. */
    public void reset() {
        name = "";
        protocol = 2;
        transaction = null;
        caller = access.caller(null);
    }

    /** Notes a refusal. That ends a transaction if the client meant to end it, and otherwise spoils it. */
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

    /** True if the client has shown a valid token, or needs none. */
    public boolean isKnown() {
        return caller.isKnown();
    }

    /** True if there is a stream that the client may append to. */
    boolean isWriter() {
        return caller.isWriter();
    }

    /** See {@link Caller#must(Right, StreamName)}. */
    public void must(Right right, StreamName name) {
        caller.must(right, name);
    }

    /** Tells this connection from all others of the process. */
    public String connection() {
        return address + "#resp" + number;
    }

    /**
     * Takes a token. If it isn't valid, the one before stays in force.
     *
     * @throws ErrorReply as Redis refuses a wrong password
     */
    public void authenticate(String token) {
        Caller shown = access.caller(token);
        if (!shown.isKnown()) {
            throw new ErrorReply("WRONGPASS invalid username-password pair or user is disabled.");
        }
        caller = shown;
    }

    /** The client for {@code ClientLimits}: its token, or its address where there are no tokens. */
    public String identity() {
        return access.isOpen() ? address : "token " + caller.name();
    }

    /**
     * The name of the stream that a key stands for. Null if the key is no name, or none that the client may read.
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

    /** The same as {@link #name(byte[])}; null in place of the problem. */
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
