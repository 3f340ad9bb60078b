package dev.tidemark.manual;

/** The upgrade steps of the coming release, which is the top section of the changelog. */
public final class UpgradeSteps {
    private UpgradeSteps() {}

    /** True if one line of the steps has these words. */
    public static boolean have(String words) {
        String release = Page.of("CHANGELOG.md").text().split("(?m)^## ", -1)[1];
        return release.lines()
                .dropWhile(line -> !line.equals("### Upgrade steps"))
                .skip(1)
                .takeWhile(line -> !line.startsWith("#"))
                .anyMatch(line -> line.contains(words));
    }
}
