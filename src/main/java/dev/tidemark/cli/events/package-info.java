/** Commands that read, consume, export and erase events, and the forms of events as text. */
@NullMarked
@CheckReturnValue
package dev.tidemark.cli.events;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
