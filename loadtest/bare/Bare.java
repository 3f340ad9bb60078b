import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.ServerWebSocket;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Redis;
import io.vertx.redis.client.RedisConnection;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The least that Tidemark's stack can do for an append: one XADD of the body, with the path as its key, and a message to the WebSockets of
 * that path. A socket first gets the entries after the id in its query. The commands of one turn of the event loop share a write. The
 * arguments are {@code serve}, a port and the Unix socket of a Redis.
 */
public final class Bare extends VerticleBase {
    private final int port;
    private final String socket;
    private Redis client;
    private RedisConnection redis;
    private List<Request> commands = new ArrayList<>();
    private List<Consumer<Response>> responses = new ArrayList<>();
    private final Map<String, List<ServerWebSocket>> rooms = new HashMap<>();

    private Bare(int port, String socket) {
        this.port = port;
        this.socket = socket;
    }

    public static void main(String[] arguments) {
        System.setProperty("vertx.disableDnsResolver", "true");
        System.setProperty("io.netty.leakDetection.level", "disabled");
        Vertx.vertx(new VertxOptions().setPreferNativeTransport(true).setEventLoopPoolSize(1))
                .deployVerticle(new Bare(Integer.parseInt(arguments[1]), arguments[2]))
                .onFailure(Bare::exit);
    }

    private static void exit(Throwable cause) {
        cause.printStackTrace();
        System.exit(1);
    }

    @Override
    public Future<?> start() {
        if (!vertx.isNativeTransportEnabled()) {
            return Future.failedFuture("the native transport isn't available");
        }
        client = Redis.createClient(vertx, "unix://" + socket);
        return client.connect().compose(connection -> {
            redis = connection;
            return vertx.createHttpServer(new HttpServerOptions()
                            .setHttp2ClearTextEnabled(false)
                            .setPerFrameWebSocketCompressionSupported(false)
                            .setPerMessageWebSocketCompressionSupported(false))
                    .requestHandler(request -> request.bodyHandler(body -> append(request, body)))
                    .webSocketHandler(this::follow)
                    .listen(port, "127.0.0.1");
        });
    }

    private void append(HttpServerRequest request, Buffer body) {
        String path = request.uri();
        send(Request.cmd(Command.XADD).arg(path).arg("*").arg("d").arg(body), id -> {
            List<ServerWebSocket> pages = rooms.get(path);
            if (pages != null) {
                String message = message(id, body);
                pages.forEach(page -> page.writeFinalTextFrame(message));
            }
            request.response().setStatusCode(201).end(id.toBuffer());
        });
    }

    private void follow(ServerWebSocket page) {
        send(Request.cmd(Command.XRANGE).arg(page.path()).arg("(" + page.query()).arg("+"), entries -> {
            entries.forEach(entry -> page.writeFinalTextFrame(message(entry.get(0), entry.get(1).get(1).toBuffer())));
            page.writeFinalTextFrame("{\"type\":\"caught_up\"}");
            List<ServerWebSocket> pages = rooms.computeIfAbsent(page.path(), path -> new ArrayList<>(2));
            pages.add(page);
            page.closeHandler(closed -> pages.remove(page));
        });
    }

    private static String message(Response id, Buffer body) {
        return "{\"cursor\":\"" + id + "\",\"data\":" + body + "}";
    }

    private void send(Request command, Consumer<Response> then) {
        if (commands.isEmpty()) {
            context.runOnContext(later -> flush());
        }
        commands.add(command);
        responses.add(then);
    }

    private void flush() {
        List<Request> batch = commands;
        List<Consumer<Response>> waiting = responses;
        commands = new ArrayList<>();
        responses = new ArrayList<>();
        redis.batch(batch).onFailure(Bare::exit).onSuccess(results -> {
            for (int i = 0; i < waiting.size(); i++) {
                waiting.get(i).accept(results.get(i));
            }
        });
    }
}
