package dev.tidemark.loadtest.compare.wide;

/**
 * A job, and a simpler one that moves the same events.
 *
 * @param name the word for {@code --rows}
 */
record Row(String name, Script job, Script limit) {}
