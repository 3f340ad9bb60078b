/**
 * Health checks, metrics, and the watches over the heap.
 *
 * <p><b>Damage is only a warning in health.</b> The rest is still served, so taking the server out of service would
 * help no client.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.server.health;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
