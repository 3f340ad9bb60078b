package dev.tidemark.archive.store;

/** The archive keeps the contract with blocks, too. */
class BlockArchiveIT extends StreamArchiveIT {
    @Override
    protected boolean writesBlocks() {
        return true;
    }
}
