package dev.tidemark.client.scenarios;

import dev.tidemark.support.build.Nightly;
import java.nio.file.Path;

/** The clients' scenarios over TLS. */
@Nightly
class ScenariosOverTlsIT extends ClientScenariosIT {
    @Override
    Entrance entrance(Path folder) throws Exception {
        return new TlsEntrance(folder);
    }
}
