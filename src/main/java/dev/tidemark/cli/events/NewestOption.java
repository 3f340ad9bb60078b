package dev.tidemark.cli.events;

import dev.tidemark.client.Follow;
import dev.tidemark.client.ReadRange;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option {@code --newest-by} of {@code tail} and {@code read}. The server validates the path. */
final class NewestOption {
    @Option(
            names = "--newest-by",
            paramLabel = "PATH",
            description =
                    "Only the newest event of each key, such as @.id. With --follow, which tail needs for this, then each change.")
    private @Nullable String path;

    boolean isGiven() {
        return path != null;
    }

    ReadRange of(ReadRange range) {
        return range.parameter("newest_by", FilterOption.checked("--newest-by", path));
    }

    Follow of(Follow from) {
        String checked = FilterOption.checked("--newest-by", path);
        return checked == null ? from : from.newestBy(checked);
    }
}
