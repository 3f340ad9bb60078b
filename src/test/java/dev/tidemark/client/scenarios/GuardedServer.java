package dev.tidemark.client.scenarios;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.SelfSigned;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;

/** A server that demands tokens, their issuer, and an administrator's requests. */
final class GuardedServer implements Site {
    final String lastingToken;

    private final Path folder;
    private final String olderJar;
    private final KeyPair issuer;
    private volatile ServerProcess process;
    private volatile Api api;
    private volatile String url;

    /** @param olderJar null for the present build */
    GuardedServer(Path folder, String olderJar) throws IOException, GeneralSecurityException {
        this.folder = folder;
        this.olderJar = olderJar;
        issuer = KeyPairGenerator.getInstance("RSA").generateKeyPair();
        Files.writeString(
                folder.resolve("issuer.pem"),
                SelfSigned.pem("PUBLIC KEY", issuer.getPublic().getEncoded()));
        lastingToken = token(3_600);
        start();
    }

    private void start() {
        Path data = folder.resolve("data");
        Map<String, String> settings = Map.of(
                "TIDEMARK_AUTH_JWT_KEY", folder.resolve("issuer.pem").toString(), "TIDEMARK_AUTH_JWT_LEEWAY", "0s");
        process = olderJar == null
                ? ServerProcess.start(data, settings)
                : ServerProcess.launchJar(olderJar, data, settings, "serve", "--port", "0");
        process.awaitReady();
        api = process.api();
        url = api.url();
    }

    @Override
    public void killAndRestart() {
        url = null;
        process.kill();
        start();
    }

    @Override
    public Api api() {
        return api;
    }

    @Override
    public String url() {
        return url;
    }

    @Override
    public Optional<String> tokenFor(String rights) throws GeneralSecurityException {
        return Optional.of(token(rights, 86_400));
    }

    String token(int lifetimeSeconds) throws GeneralSecurityException {
        return token("admin", lifetimeSeconds);
    }

    private String token(String rights, int lifetimeSeconds) throws GeneralSecurityException {
        return token("test", rights, lifetimeSeconds);
    }

    String token(String user, String rights, int lifetimeSeconds) throws GeneralSecurityException {
        JsonObject claims = JsonObject.of(
                "sub", user, "tidemark", rights, "exp", Instant.now().getEpochSecond() + lifetimeSeconds);
        String signed = base64("{\"alg\":\"RS256\"}".getBytes(UTF_8)) + "."
                + base64(claims.encode().getBytes(UTF_8));
        Signature signature = Signature.getInstance("SHA256withRSA");
        signature.initSign(issuer.getPrivate());
        signature.update(signed.getBytes(UTF_8));
        return signed + "." + base64(signature.sign());
    }

    private static String base64(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    int status(String stream, String token) {
        return api.send(request(stream, "", token)).status();
    }

    void delete(String stream) {
        assertEquals(204, api.send(request(stream, "", lastingToken).DELETE()).status());
    }

    JsonObject get(String stream, String route) {
        return succeeded(request(stream, route, lastingToken));
    }

    JsonObject put(String stream, String route, JsonObject settings) {
        return succeeded(request(stream, route, lastingToken)
                .header("Content-Type", "application/json")
                .PUT(HttpRequest.BodyPublishers.ofString(settings.encode())));
    }

    JsonObject post(String stream, String route, String type, String body) {
        return succeeded(request(stream, route, lastingToken)
                .header("Content-Type", type)
                .POST(HttpRequest.BodyPublishers.ofString(body)));
    }

    JsonObject post(String stream, String route) {
        return succeeded(request(stream, route, lastingToken).POST(HttpRequest.BodyPublishers.noBody()));
    }

    private HttpRequest.Builder request(String stream, String route, String token) {
        return api.request(Api.stream(stream) + route).header("Authorization", "Bearer " + token);
    }

    private JsonObject succeeded(HttpRequest.Builder request) {
        Api.Answer answer = api.send(request);
        assertTrue(answer.status() < 300, answer::text);
        return answer.json();
    }

    @Override
    public void close() {
        process.close();
    }
}
