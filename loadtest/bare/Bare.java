import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Redis;
import io.vertx.redis.client.RedisConnection;
import io.vertx.redis.client.Request;
import java.util.ArrayList;
import java.util.List;

/**
 * The least that Tidemark's stack can do for an append: one XADD of the body, with the path as its key. The requests of one turn of the
 * event loop share a write. Its arguments are a port and the Unix socket of a Redis.
 */
public final class Bare extends VerticleBase {
    private final int port;
    private final String socket;
    private Redis client;
    private RedisConnection redis;
    private List<Request> commands = new ArrayList<>();
    private List<HttpServerResponse> responses = new ArrayList<>();

    private Bare(int port, String socket) {
        this.port = port;
        this.socket = socket;
    }

    public static void main(String[] arguments) {
        System.setProperty("vertx.disableDnsResolver", "true");
        System.setProperty("io.netty.leakDetection.level", "disabled");
        Vertx.vertx(new VertxOptions().setPreferNativeTransport(true).setEventLoopPoolSize(1))
                .deployVerticle(new Bare(Integer.parseInt(arguments[0]), arguments[1]))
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
                    .listen(port, "127.0.0.1");
        });
    }

    private void append(HttpServerRequest request, Buffer body) {
        if (commands.isEmpty()) {
            context.runOnContext(later -> flush());
        }
        commands.add(Request.cmd(Command.XADD).arg(request.uri()).arg("*").arg("d").arg(body));
        responses.add(request.response());
    }

    private void flush() {
        List<Request> batch = commands;
        List<HttpServerResponse> waiting = responses;
        commands = new ArrayList<>();
        responses = new ArrayList<>();
        redis.batch(batch).onFailure(Bare::exit).onSuccess(ids -> {
            for (int i = 0; i < waiting.size(); i++) {
                waiting.get(i).setStatusCode(201).end(ids.get(i).toBuffer());
            }
        });
    }
}
