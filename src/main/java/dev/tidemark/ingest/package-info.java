/**
 * Body formats, validation, placement of appends on keepers; creating and deleting streams.
 *
 * <p><b>A request for many streams is many ordinary appends</b> ({@code ManyAppends}), so it needs no transaction and
 * no new stored state. Its producer raises the epoch with each request, because a stream doesn't see every request, and
 * numbers would have gaps. A part of a shared request has the same bytes as a request of its own ({@code SharedParts}).
 * The stream remembers their hash, so a retry may take either route, even through an older node.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.ingest;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
