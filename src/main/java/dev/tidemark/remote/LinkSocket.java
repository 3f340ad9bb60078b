package dev.tidemark.remote;

import io.netty.channel.Channel;
import io.vertx.core.net.NetSocket;

/**
 * The connection of a link, after it has left HTTP.
 *
 * @param channel lies below the socket, and can be closed without waiting for the other node
 */
public record LinkSocket(NetSocket socket, Channel channel) {}
