package dev.tidemark.cli;

import dev.tidemark.server.config.PathText;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Checks an argument that is a directory, or the URL of an object store. */
final class StoreOption implements ITypeConverter<String> {
    @Override
    public String convert(String text) {
        try {
            return PathText.store(text);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }
}
