package dev.tidemark.support.build;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * A short integration test, which {@code mvn verify} runs. Each feature has one. All other integration tests run with {@code -Pslow}.
 */
@Tag("smoke")
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
public @interface Smoke {}
