/**
 * The data directory and its small files, such as the id reservation. {@code Disk} is the port to the file system, which
 * the simulation replaces.
 *
 * <p><b>The server protects its files with a umask</b> ({@code PrivateFiles}), because that also covers the files that
 * its own Redis and Chronicle Queue create.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.archive.data;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
