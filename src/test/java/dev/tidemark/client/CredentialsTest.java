package dev.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class CredentialsTest {
    private final AtomicInteger asked = new AtomicInteger();
    private final Credentials credentials = new Credentials(null, () -> "user" + asked.incrementAndGet());

    @Test
    void callsThatAreRefusedTogetherShareOneNewToken() {
        assertEquals("user1", credentials.current());
        assertEquals("user2", credentials.after("user1"));
        assertEquals("user2", credentials.after("user1"));
        assertEquals("user2", credentials.current());
    }

    @Test
    void aCallFromBeforeARenewalNeverGetsTheNextUsersToken() {
        assertEquals("user1", credentials.current());
        credentials.drop(() -> {
            assertEquals("user1", credentials.current());
            assertThrows(TidemarkException.class, () -> credentials.after("user1"));
            assertFalse(credentials.hasOtherThan("user1"));
        });
        assertEquals(1, asked.get());
        assertEquals("user2", credentials.current());
    }
}
