package dev.tidemark.cluster;

import dev.tidemark.runtime.SystemErrors;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import java.net.URI;

/** Tests if a process still listens on an address. */
@FunctionalInterface
public interface Probe {
    /** True if the address refuses a connection; false if it accepts one, or doesn't respond. */
    Future<Boolean> refuses(String url);

    /** Returns a probe that opens a TCP connection, and closes it at once. */
    static Probe tcp(Vertx vertx) {
        NetClient client = vertx.createNetClient(new NetClientOptions().setConnectTimeout(500));
        return url -> client.connect(URI.create(url).getPort(), URI.create(url).getHost())
                .compose(socket -> socket.close().map(false))
                .otherwise(SystemErrors::isRefusedConnection);
    }
}
