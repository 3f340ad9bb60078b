package dev.tidemark.archive.queue;

/**
 * The address of an excerpt in an archive.
 *
 * @param cycle its roll file, as the number of the file's day or hour since 1970
 * @param index its number in the file, from 0
 */
public record ExcerptAddress(int cycle, long index) {}
