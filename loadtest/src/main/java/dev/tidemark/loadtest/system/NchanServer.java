package dev.tidemark.loadtest.system;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** nginx with Nchan and one worker, on a Redis of its own. */
public final class NchanServer implements RoomServer {
    private static final Path MODULE = Path.of("/usr/lib/nginx/modules/ngx_nchan_module.so");

    /** nginx closes idle connections once less than a sixteenth of its places is free. */
    private static final double PLACES_PER_PAGE = 1.1;

    private static final int SPARE_PLACES = 512;

    private final Path directory;
    private final int pages;
    private RedisServer redis;
    private ServerProcess nginx;
    private int port;

    /** Starts nginx, and owns the Redis from now on. */
    public NchanServer(RedisServer redis, Path parent, int pages) throws IOException, InterruptedException {
        this.redis = redis;
        this.pages = pages;
        directory = ServerProcess.newDirectory(parent, "nchan");
        nginx = startNginx();
    }

    /** Why it can't run here; empty if it can. */
    public static String missing() {
        return Programs.find("nginx").isPresent() && Files.exists(MODULE)
                ? ""
                : "no nginx with " + MODULE + " (Debian: apt-get install nginx-light libnginx-mod-nchan)";
    }

    private ServerProcess startNginx() throws IOException, InterruptedException {
        port = ServerProcess.freePort();
        Path file = Files.writeString(directory.resolve("nginx.conf"), """
                load_module %s;
                daemon off;
                pid nginx.pid;
                error_log stderr warn;
                worker_processes 1;
                events { worker_connections %s; }
                http {
                  access_log off;
                  client_body_temp_path temp;
                  proxy_temp_path temp;
                  fastcgi_temp_path temp;
                  uwsgi_temp_path temp;
                  scgi_temp_path temp;
                  keepalive_requests 1000000000;
                  upstream rooms { nchan_redis_server redis://127.0.0.1:%s; }
                  server {
                    listen 127.0.0.1:%s;
                    nchan_message_buffer_length 1000;
                    location ~ ^/pub/(.+)$ { nchan_publisher; nchan_channel_id $1; nchan_redis_pass rooms; }
                    location ~ ^/sub/(.+)$ { nchan_subscriber websocket; nchan_channel_id $1; nchan_redis_pass rooms; }
                  }
                }
                """.formatted(
                        MODULE, (int) (pages * PLACES_PER_PAGE) + SPARE_PLACES, redis.port(), port));
        List<String> command = List.of(
                Programs.find("nginx").orElseThrow().toString(),
                "-e",
                "stderr",
                "-p",
                directory.toString(),
                "-c",
                file.toString());
        return ServerProcess.start("Nchan", directory, command, Map.of(), this::takesEvents);
    }

    /** nginx listens before Nchan has reached Redis. */
    private boolean takesEvents() throws IOException {
        try (Http http = new Http(port)) {
            return http.send(Http.request("POST", "/pub/ready", "application/json", Events.bytes("{}")))
                                    .status()
                            / 100
                    == 2;
        }
    }

    @Override
    public int port() {
        return port;
    }

    @Override
    public long pid() throws IOException {
        return ProcessHandle.of(nginx.pid())
                .flatMap(master -> master.children().findFirst())
                .orElseThrow(() -> new IOException("nginx has no worker"))
                .pid();
    }

    @Override
    public long redisPid() {
        return redis.pid();
    }

    @Override
    public List<Long> pids() throws IOException {
        return List.of(nginx.pid(), pid(), redisPid());
    }

    @Override
    public Optional<Jvm> jvm() {
        return Optional.empty();
    }

    @Override
    public void stop() {
        nginx.closeAndKeepDirectory();
        redis.stop();
    }

    @Override
    public void startAgain() throws IOException, InterruptedException {
        redis = redis.startAgain();
        nginx = startNginx();
    }

    @Override
    public String logEnd() throws IOException {
        return nginx.logEnd();
    }

    @Override
    public void close() {
        nginx.close();
        redis.close();
    }
}
