/** Checks that nothing is lost: audits count a stream's events, and verifications read its stored data. */
@NullMarked
@CheckReturnValue
package dev.tidemark.read.audit;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
