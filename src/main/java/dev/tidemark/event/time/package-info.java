/** The one parser of times, for headers, queries, envelopes, files and options. */
@NullMarked
@CheckReturnValue
package dev.tidemark.event.time;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
