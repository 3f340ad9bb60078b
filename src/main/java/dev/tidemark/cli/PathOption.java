package dev.tidemark.cli;

import dev.tidemark.server.config.PathText;
import java.nio.file.Path;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads a path as the settings do, because shells leave the {@code ~} of {@code --data=~/tidemark} as it is. */
final class PathOption implements ITypeConverter<Path> {
    @Override
    public Path convert(String text) {
        try {
            return PathText.parse(text);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }
}
