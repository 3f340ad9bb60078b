package dev.tidemark.remote;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a call to a shard that must not run twice. The call is repeated only while no shard can have run it. Otherwise
 * the call fails as unavailable, with {@code stored} unknown.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface RunsOnce {}
