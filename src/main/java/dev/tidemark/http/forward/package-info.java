/**
 * Requests that a node of a cluster passes on to the owner of their stream.
 *
 * <p>Forwarded requests never wait for a pooled connection, because such a backlog outlasts a failover.
 * {@code cluster.url} turns on TLS between nodes separately, because a certificate for clients often names only the
 * load balancer.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.http.forward;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
