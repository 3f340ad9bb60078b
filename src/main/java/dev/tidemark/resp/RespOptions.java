package dev.tidemark.resp;

import dev.tidemark.edge.Certificates;
import dev.tidemark.resp.command.CommandOptions;
import org.jspecify.annotations.Nullable;

/**
 * Address and rules of the port for Redis clients. The server's configuration has checked them.
 *
 * @param host address to listen on
 * @param port TCP port, which the edges of one Vert.x instance share
 * @param tls certificates; null for plain TCP
 * @param pingMs time without any response after which a client's machine counts as lost
 * @param closeMs time that a shutdown, or the closing of one connection, may take
 */
public record RespOptions(
        String host,
        int port,
        CommandOptions commands,
        @Nullable Certificates tls,
        long pingMs,
        long closeMs) {}
