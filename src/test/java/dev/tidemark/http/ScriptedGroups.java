package dev.tidemark.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupOverview;
import dev.tidemark.group.Groups;
import dev.tidemark.support.Waiting;
import io.vertx.core.Promise;
import io.vertx.core.internal.ContextInternal;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Groups whose calls a test answers itself, one by one. */
final class ScriptedGroups {
    record Call(String method, List<Object> arguments, Promise<Object> answer) {}

    private final BlockingQueue<Call> calls = new LinkedBlockingQueue<>();
    private final List<Call> made = new CopyOnWriteArrayList<>();
    private volatile boolean isClosed;

    final Groups port = (Groups) Proxy.newProxyInstance(
            Groups.class.getClassLoader(), new Class<?>[] {Groups.class}, (proxy, method, arguments) -> {
                Call call = new Call(
                        method.getName(),
                        List.of(arguments),
                        ContextInternal.current().promise());
                calls.add(call);
                made.add(call);
                if (isClosed) {
                    close();
                }
                return call.answer().future();
            });

    /** Has the streams {@code a} and {@code b}, whatever is asked. */
    final GroupOverview overview = new GroupOverview(
            (prefixes, after, limit) -> Stream.of("a", "b").map(StreamName::new).toList(), port::list);

    /** Waits for the next call, which must be one of that method. */
    Call next(String method) throws InterruptedException {
        Call call = calls.poll(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        assertNotNull(call, "no call of " + method);
        assertEquals(method, call.method());
        return call;
    }

    /** Fails the open calls and all later ones, because an edge that stops waits for its calls. */
    void close() {
        isClosed = true;
        made.forEach(call -> call.answer().tryFail(Problem.notFound("the test is over")));
    }
}
