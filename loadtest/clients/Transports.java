import dev.tidemark.client.wire.BytesBody;
import dev.tidemark.client.wire.SocketHttpClient;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.apache.hc.client5.http.classic.methods.HttpPost;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.io.entity.EntityUtils;
import org.apache.hc.core5.http.io.entity.StringEntity;

/** One turn of {@code loadtest/transports} in Java. That script describes the arguments. */
public final class Transports {
    private static final Duration WAIT = Duration.ofSeconds(10);

    private Transports() {}

    public static void main(String[] args) throws Exception {
        long beganNs = System.nanoTime();
        Callable<Integer> append = appending(args[0], URI.create(args[1] + "/v1/streams/java/events"), args[2]);
        append.call();
        double firstMs = (System.nanoTime() - beganNs) / 1e6;
        double seconds = Double.parseDouble(args[3]);
        long calls = 0;
        for (int half = 0; half < 2; half++) {
            long untilNs = System.nanoTime() + (long) (seconds * 1e9);
            for (calls = 0; System.nanoTime() < untilNs; calls++) {
                int status = append.call();
                if (status != 201) {
                    throw new IllegalStateException("an append got " + status);
                }
            }
        }
        System.out.println(calls / seconds + " " + Math.round(firstMs));
    }

    private static Callable<Integer> appending(String transport, URI uri, String event) {
        if (transport.equals("Apache HttpClient")) {
            CloseableHttpClient apache = HttpClients.createDefault();
            return () -> {
                HttpPost post = new HttpPost(uri);
                post.setEntity(new StringEntity(event, ContentType.APPLICATION_JSON));
                return apache.execute(post, response -> {
                    EntityUtils.toByteArray(response.getEntity());
                    return response.getCode();
                });
            };
        }
        HttpRequest.Builder request = HttpRequest.newBuilder(uri)
                .header("Content-Type", "application/json")
                .POST(new BytesBody(event.getBytes(StandardCharsets.UTF_8)));
        if (transport.equals("own")) {
            SocketHttpClient own = new SocketHttpClient(WAIT, null, headers -> {});
            return () -> own.fetch(request.build()).finish(WAIT).statusCode();
        }
        HttpClient jdk =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        return () -> jdk.send(request.build(), HttpResponse.BodyHandlers.ofByteArray())
                .statusCode();
    }
}
