package dev.tidemark.support.build;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * An integration test that costs too much for each change, for example because it starts a cluster, kills a process or drives a browser.
 * {@code .ci/long integration} runs it, and {@code .ci/run} doesn't. A {@link Smoke} test in such a class still runs in {@code mvn verify}.
 */
@Tag("nightly")
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
public @interface Nightly {}
