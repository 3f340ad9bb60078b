package dev.tidemark.support.browser;

import java.io.Closeable;
import java.nio.file.Path;
import java.util.stream.Stream;

/** The parts of a {@link BrowserPage} that differ between browsers. Places are in pixels from the window's corner. */
interface Tab extends Closeable {
    /** Time between the clicks of a double click. */
    int CLICK_PAUSE_MS = 200;

    /** A key with its name in a browser's events, its code in Windows, and its character in WebDriver. */
    enum Key {
        ENTER("Enter", 13, '\uE006'),
        SPACE("Space", 32, ' '),
        TAB("Tab", 9, '\uE004'),
        ESCAPE("Escape", 27, '\uE00C'),
        UP("ArrowUp", 38, '\uE013'),
        LEFT("ArrowLeft", 37, '\uE012'),
        RIGHT("ArrowRight", 39, '\uE014'),
        HOME("Home", 36, '\uE011'),
        END("End", 35, '\uE010');

        final String code;
        final int windowsCode;
        final char character;

        Key(String code, int windowsCode, char character) {
            this.code = code;
            this.windowsCode = windowsCode;
            this.character = character;
        }

        static Key named(String code) {
            return Stream.of(values())
                    .filter(key -> key.code.equals(code))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException("no key " + code));
        }
    }

    void open(String url);

    Object value(String expression);

    void type(String text);

    void press(Key key);

    void point(double x, double y);

    void click(double x, double y, int clicks);

    void wheel(double x, double y, int down);

    void resize(int width, int height);

    void dark(boolean dark);

    void downloadTo(Path folder);

    /** PNG in base64. */
    String screenshot();
}
