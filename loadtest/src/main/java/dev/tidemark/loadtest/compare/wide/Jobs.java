package dev.tidemark.loadtest.compare.wide;

import java.io.IOException;
import java.util.List;

/** Some rows, and their data. */
interface Jobs {

    /** Writes the streams and files that the rows read. */
    void fill(Workbench bench) throws IOException, InterruptedException;

    List<Row> rows();
}
