package dev.tidemark.loadtest.compare.wide;

/**
 * One way to do a job, as a user would type it into bash. {@link Workbench} names the variables that it may use.
 *
 * @param proof a text that the output must have so many {@code times}
 */
record Script(String title, String text, String proof, long times) {
    /** The same after another command, whose output is dropped. */
    Script after(String otherTitle, String command) {
        return new Script(title + ", and " + otherTitle, command + " >/dev/null\n" + text, proof, times);
    }
}
