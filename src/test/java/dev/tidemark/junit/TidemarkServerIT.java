package dev.tidemark.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.client.NewEvent;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.support.build.Smoke;
import java.net.URI;
import org.junit.jupiter.api.Test;

/** A server for tests, used as users do. */
@TidemarkServer
@Smoke
class TidemarkServerIT {
    private final URI address;

    TidemarkServerIT(URI address) {
        this.address = address;
    }

    @Test
    void allParametersMeanTheServerOfTheClass(URI same, TidemarkClient tidemark) {
        assertEquals(address, same);
        tidemark.producer("orders").append(NewEvent.text("first"));
        assertEquals(
                "first",
                TidemarkClient.at(address.toString())
                        .tail("orders", 10)
                        .events()
                        .get(0)
                        .text());
    }
}
