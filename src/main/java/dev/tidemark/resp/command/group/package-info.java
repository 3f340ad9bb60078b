/** The commands of Redis for consumer groups, such as {@code XREADGROUP}, {@code XACK} and {@code XPENDING}. */
@NullMarked
@CheckReturnValue
package dev.tidemark.resp.command.group;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
