/**
 * The data directory and its small files, such as the id reservation. {@code Disk} is the port to the file system, which
 * the simulation replaces.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.archive.data;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
