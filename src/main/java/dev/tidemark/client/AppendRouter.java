package dev.tidemark.client;

import dev.tidemark.client.wire.Ids;
import dev.tidemark.client.wire.JsonFields;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Routes one producer's appends: to the client's URL, or in a spread stream to the owner of the producer's member.
 *
 * <p>From the client's network, the owner's address may lead to another server, which would store the events too. So an owner gets appends only after it has
 * returned the stream's generation. That check runs in the background, and no append waits for it. Used only by the thread that has the producer's turn.
 */
final class AppendRouter {
    /** Statuses of refusals that may be caused by the address, and not by the append. */
    private static final Set<Integer> OF_THE_ADDRESS = Set.of(401, 403, 404, 408, 421, 502, 503, 504);

    /** An owner that an acknowledgement has named. */
    private record Named(String url, String member, String generation) {}

    /** An owner that has returned the right generation. */
    private record Checked(Named named, Http node) {}

    private final Nodes nodes;
    private final SharedRequests sharedRequests;
    private final String stream;
    private @Nullable Named named;
    private @Nullable Future<?> check;

    // written by the check's thread too
    private volatile @Nullable Checked checked;

    AppendRouter(Nodes nodes, SharedRequests sharedRequests, String stream) {
        this.nodes = nodes;
        this.sharedRequests = sharedRequests;
        this.stream = stream;
    }

    /** Makes one try. If the owner fails, the same request goes to the client's URL at once. */
    Acknowledgement send(HttpRequest.Builder request, Duration within) {
        Http owner = owner(within);
        if (owner == null) {
            return send(nodes.home, request, within);
        }
        Duration half = within.dividedBy(2);
        try {
            return send(owner, owner.readdressed(request), half);
        } catch (TidemarkException first) {
            if (first.type().equals(TidemarkException.INTERRUPTED)
                    || (first.status() != 0 && !OF_THE_ADDRESS.contains(first.status()))) {
                throw first;
            }
            checked = null;
            nodes.avoid(owner);
            try {
                return send(nodes.home, request, half);
            } catch (TidemarkException second) {
                throw Doubt.of(first) == Doubt.NONE
                        ? second
                        : second.in(Doubt.of(first).then(second), "");
            }
        }
    }

    /** Makes one try of an append with keys. They pick the members, so the server routes it. */
    Acknowledgement sendHome(HttpRequest.Builder request, Duration within) {
        return acknowledgementIn(sharedRequests.onOwnRoute(() -> nodes.home.call(request, within)));
    }

    private Acknowledgement send(Http node, HttpRequest.Builder request, Duration within) {
        HttpResponse<byte[]> response = sharedRequests.onOwnRoute(() -> node.call(request, within));
        Acknowledgement appended = acknowledgementIn(response);
        HttpHeaders headers = response.headers();
        String member = headers.firstValue("Tidemark-Member").orElse(null);
        named = member == null
                ? null
                : new Named(
                        headers.firstValue("Tidemark-Owner").orElse(""),
                        member,
                        Ids.generation(appended.whole().cursor()));
        return appended;
    }

    private static Acknowledgement acknowledgementIn(HttpResponse<byte[]> response) {
        return TidemarkException.parsing(
                "the server's answer isn't an acknowledgement",
                () -> Acknowledgement.of(JsonFields.of(response.body())));
    }

    /** Returns the owner to send to; null for the client's URL. Starts the check of a newly named owner. */
    private @Nullable Http owner(Duration within) {
        Named wanted = named;
        Checked good = checked;
        if (wanted == null) {
            return null;
        }
        if (good != null && good.named.equals(wanted)) {
            return good.node;
        }
        Http node = nodes.at(wanted.url);
        if (node != null && !node.equals(nodes.home) && (check == null || check.isDone())) {
            check = Nodes.inBackground(() -> check(wanted, node, within));
        }
        return null;
    }

    private void check(Named wanted, Http node, Duration within) {
        Map<String, String> query = Map.of("member", wanted.member, "n", "0", "keys", "true");
        try {
            byte[] response = node.call(node.request(query, "streams", stream, "tail"), within)
                    .body();
            var unused = TailPhases.fields(response, wanted.generation);
            checked = new Checked(wanted, node);
        } catch (TidemarkException e) {
            nodes.avoid(node);
        }
    }
}
