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
 *
 * <p><b>Batches adapt to the network</b>, in all clients and the commands. A batch has 32 KiB at first, and then what
 * the line carries in 4 s. It grows at most eightfold, and shrinks after a timeout or a request of over 5 s. A batch
 * goes in halves after 413, Tidemark's 408, or a proxy's second 408. A batch with a lost response or a 5xx is only
 * repeated. A half has the number of its batch, until one body is stored. After {@code body_changed}, the batch is
 * repeated for its acknowledgement.
 *
 * <p><b>Waiting appends share requests</b>, in all three clients. An append whose stream has a request in flight goes
 * with that stream's next request. While other streams have 4 requests in flight, it goes to {@code POST /v1/events},
 * with all that wait. Up to 4 such requests are in flight.
 *
 * <p><b>Each arriving byte shows that a connection is alive.</b> A WebSocket hides bytes, so after its silence a
 * follower of any client catches up by event stream, or waits twice as long.
 *
 * <p><b>A proxy's redirect, page, 404 or other 5xx counts as an outage</b> once Tidemark has responded on that route.
 * Before that, it means a wrong URL, but JavaScript's readers keep trying. An append's {@code stored} is {@code no}
 * after a failed connect or TLS handshake, which browsers can't detect. It is also {@code no} after a proxy's 301, 308,
 * 401, 407, 409 to 415, 422, 429 and 431. A proxy's other statuses may replace a response.
 */
@NullMarked
package dev.tidemark.client;

import org.jspecify.annotations.NullMarked;
