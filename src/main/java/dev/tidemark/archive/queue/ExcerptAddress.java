package dev.tidemark.archive.queue;

/**
 * The address of an excerpt in an archive.
 *
 * @param cycle its roll file
 * @param index its number in the file, from 0
 */
public record ExcerptAddress(int cycle, long index) {}
