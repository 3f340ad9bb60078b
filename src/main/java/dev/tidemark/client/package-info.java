/**
 * A client for Tidemark that needs only the JDK: append exactly once, tail, read a range, follow a stream across restarts. Begin with
 * {@link dev.tidemark.client.TidemarkClient}.
 *
 * <p>The other classes of this package aren't public, and share it so that they needn't be. {@code Producer} leads to
 * those for appends, {@code Tails} and {@code EventReader} to those for reads, {@code Subscription} to those that follow,
 * and {@code Worker} to those for groups. All send their requests through {@code Http}.
 *
 * <p>Subscriptions use Server-Sent Events, because Java 17's WebSocket sometimes loses data that follows the handshake.
 * Each subscription calls back on one thread, which provides order and back-pressure.
 *
 * <p>Small calls and the command line use an HTTP client of this library's own. The JDK's newer client passes each
 * request between threads, and starts slowly. Its older one may repeat a POST. Neither lets one thread run the six
 * requests of a direct tail at once.
 */
@NullMarked
package dev.tidemark.client;

import org.jspecify.annotations.NullMarked;
