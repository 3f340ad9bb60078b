package dev.tidemark.release;

import dev.tidemark.event.StoredFormat;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.Nightly;

/** This build refuses the next format, and says so. */
@Nightly
class NewerFormatIT extends NewerFormatContract {
    @Override
    String jar() {
        return ServerProcess.jar();
    }

    @Override
    String reason(String place) {
        return "has format " + (StoredFormat.newest() + 1) + ", and this version of Tidemark reads";
    }
}
