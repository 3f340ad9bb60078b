/** The run that measures a fleet of devices at two ages. */
@NullMarked
@CheckReturnValue
package dev.tidemark.loadtest.compare.aged;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
