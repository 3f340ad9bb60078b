/**
 * Reads and archives the Redis streams that other programs write.
 *
 * <p><b>Polls put little load on the source.</b> Most polls ask for entries only, because asking for a key's whole state costs Redis a third more. Keys without
 * followers are polled together. The keys of a rule are read over the connection that reports their changes, because Redis would otherwise report each change
 * twice.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.adopt;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
