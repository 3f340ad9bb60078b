package dev.tidemark.cli.append;

/** Treatment of lines that aren't JSON, or that the server refuses. The names are those of the command line. */
public enum BadLines {
    /** The run ends. */
    fail,
    /** The line is stored as text; if that can't be stored either, the line is skipped. */
    text,
    /** The line is left out. */
    skip
}
