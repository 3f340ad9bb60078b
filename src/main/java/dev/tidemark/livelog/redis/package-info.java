/**
 * The live log in Redis.
 *
 * <p><b>The Redis client connects and parses, but {@code CommandPipeline} writes the commands.</b> The client's own
 * {@code send} allocates 2 KB for a small {@code XADD}, and flushes each command.
 *
 * <p><b>Missing replicas don't stop appends by default</b>, because a pair of Redis servers would otherwise survive no
 * failure.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.livelog.redis;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
