package dev.tidemark.client.scenarios;

import dev.tidemark.edge.Nginx;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The clients' scenarios through nginx, below a path, configured as the manual says. */
@Nightly
class ScenariosThroughNginxIT extends ClientScenariosIT {
    @Override
    Entrance entrance(Path folder) throws IOException {
        String unused = Program.NGINX.path(); // skips the class without nginx
        String block = Files.readString(Path.of("docs/proxies.md"))
                .split("```nginx\n")[1]
                .split("```")[0];
        List<Nginx> started = new ArrayList<>();
        return new Entrance() {
            @Override
            String urlOf(int port) throws IOException {
                Nginx nginx = new Nginx(folder, block.replace(":8440", ":" + port));
                started.add(nginx);
                return nginx.url() + "/tm";
            }

            @Override
            public void close() {
                started.forEach(Nginx::close);
            }
        };
    }
}
