package dev.tidemark.loadtest.driver;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Numbered;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A page of room 1 of 3 must get the events 1, 4, 7 and so on. */
class PageTest implements Page.Listener {
    private static final byte[] UPGRADED = Events.bytes("HTTP/1.1 101 Switching Protocols\r\n\r\n");

    private final List<Long> arrived = new ArrayList<>();
    private final ByteArrayOutputStream sent = new ByteArrayOutputStream();
    private int subscriptions;
    private Page page = new Page(RoomProtocol.TIDEMARK, 1, 3);

    @Test
    void itsEventsPassHoweverTheyAreCut() throws IOException {
        for (byte[] part : List.of(UPGRADED, event(1), text("{\"type\":\"caught_up\"}"), event(4))) {
            for (byte each : part) {
                read(new byte[] {each});
            }
        }
        page.check(7);
        assertEquals(List.of(1L, 4L), arrived);
        assertEquals(1, subscriptions);
    }

    @Test
    void aRepeatedEventFails() {
        fails("got event 1 instead of 4", UPGRADED, event(1), event(1));
    }

    @Test
    void aSkippedEventFails() {
        fails("got event 7 instead of 4", UPGRADED, event(1), event(7), event(4));
    }

    @Test
    void anEventOfAnotherRoomFails() {
        fails("got event 2 instead of 1", UPGRADED, event(2));
    }

    @Test
    void aGapFails() {
        fails("got {\"type\":\"gap\"}", UPGRADED, text("{\"type\":\"gap\"}"));
    }

    @Test
    void aRefusalFails() {
        fails("was refused: HTTP/1.1 503\r\n\r\nfull", Events.bytes("HTTP/1.1 503\r\n\r\nfull"));
    }

    @Test
    void aMissingOrSurplusLastEventFails() throws IOException {
        read(UPGRADED, event(1), event(4));
        page.check(5);
        assertThrows(IOException.class, () -> page.check(8));
        assertThrows(IOException.class, () -> page.check(4));
    }

    @Test
    void aNewConnectionResumesAfterTheLastWholeEvent() throws IOException {
        read(UPGRADED, event(1), Arrays.copyOf(event(4), 100));
        assertTrue(upgrade().startsWith("GET /v1/streams/room-1/subscribe?after=c1 "));
        fails("got event 1 instead of 4", UPGRADED, event(1));
    }

    @Test
    void nchanResumesByItsOwnId() throws IOException {
        page = new Page(RoomProtocol.NCHAN, 1, 3);
        read(UPGRADED, text("id: 17:0\n\n" + Numbered.event("{\"a\":1}", 1)));
        assertEquals(1, subscriptions);
        assertTrue(upgrade().startsWith("GET /sub/room-1?last_event_id=17:0 "));
    }

    @Test
    void aPingGetsItsPong() throws IOException {
        read(UPGRADED, new byte[] {(byte) 0x89, 1, 42});
        assertArrayEquals(new byte[] {(byte) 0x8a, (byte) 0x81, 0, 0, 0, 0, 42}, sent.toByteArray());
    }

    private String upgrade() {
        return new String(page.upgrade(1), StandardCharsets.UTF_8);
    }

    private void fails(String why, byte[]... parts) {
        assertEquals(
                "a page of room 1 " + why,
                assertThrows(IOException.class, () -> read(parts)).getMessage());
    }

    private void read(byte[]... parts) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        Stream.of(parts).forEach(all::writeBytes);
        page.read(all.toByteArray(), all.size(), this);
    }

    private static byte[] event(long number) {
        String data = Numbered.event("{\"id\":\"" + "x".repeat(300) + "\"}", number);
        return text("{\"type\":\"event\",\"id\":\"EVT\",\"cursor\":\"c" + number + "\",\"data\":" + data + "}");
    }

    private static byte[] text(String message) {
        int length = message.length();
        ByteArrayOutputStream frame = new ByteArrayOutputStream();
        frame.write(0x81);
        frame.writeBytes(
                length < 126 ? new byte[] {(byte) length} : new byte[] {126, (byte) (length >> 8), (byte) length});
        frame.writeBytes(Events.bytes(message));
        return frame.toByteArray();
    }

    @Override
    public void arrived(long number) {
        arrived.add(number);
    }

    @Override
    public void subscribed() {
        subscriptions++;
    }

    @Override
    public void send(byte[] frame) {
        sent.writeBytes(frame);
    }
}
