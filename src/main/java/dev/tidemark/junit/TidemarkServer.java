package dev.tidemark.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Starts a server in the test's process before the tests of a class, and stops it after them. The server is empty and belongs to this class
 * alone: a free port, a temporary directory, and a Redis of its own. Tests take its address or a client as a parameter:
 *
 * <pre>{@code
 * @TidemarkServer
 * class OrdersTest {
 *     @Test
 *     void anOrderIsStored(TidemarkClient tidemark, URI address) {
 *         tidemark.producer("orders").append(NewEvent.json("{\"id\":1}"));
 *         assertEquals(1, tidemark.tail("orders", 10).events().size());
 *     }
 * }
 * }</pre>
 *
 * <p>The JVM of the tests needs some flags, which docs/testing.md shows. Without them the start fails and names them.
 *
 * <p>Nested classes share the server of their outer class. From the first start on, files that the process creates are private to its user.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith(ServerExtension.class)
public @interface TidemarkServer {}
