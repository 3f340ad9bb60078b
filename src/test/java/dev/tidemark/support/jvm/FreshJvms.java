package dev.tidemark.support.jvm;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Gives each server and command of a test a new JVM instead of a {@link ReusedJvm}. For tests of the process itself: its signals, its
 * memory, or a line that it logs only once. {@code -Dtidemark.freshJvms=true} does so for all tests.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(FreshJvms.Scope.class)
public @interface FreshJvms {
    /** Knows whether such a test is running. */
    final class Scope implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
        private static final AtomicInteger DEPTH = new AtomicInteger(Boolean.getBoolean("tidemark.freshJvms") ? 1 : 0);

        public static boolean isOpen() {
            return DEPTH.get() > 0;
        }

        @Override
        public void beforeAll(ExtensionContext context) {
            DEPTH.incrementAndGet();
        }

        @Override
        public void beforeEach(ExtensionContext context) {
            DEPTH.incrementAndGet();
        }

        @Override
        public void afterEach(ExtensionContext context) {
            DEPTH.decrementAndGet();
        }

        @Override
        public void afterAll(ExtensionContext context) {
            DEPTH.decrementAndGet();
        }
    }
}
