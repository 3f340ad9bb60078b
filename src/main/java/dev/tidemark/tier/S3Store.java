package dev.tidemark.tier;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Objects in a bucket of S3, or of a service that speaks like it. Every call ends by a deadline. The login comes from where the tools of
 * AWS look: environment, {@code ~/.aws}, or the role of the machine. The only class that knows the SDK of AWS.
 */
final class S3Store implements ObjectStore {
    /** Longest time for one try, and for a call with all its tries. */
    private static final Duration TRY_MAX = Duration.ofSeconds(20);

    private static final Duration CALL_MAX = Duration.ofSeconds(60);
    private static final Duration CONNECT_MAX = Duration.ofSeconds(5);
    /** Most objects in one answer to a listing. */
    private static final int LISTED_MAX = 1_000;

    /** One client for each service. Each has threads and a login of its own, and a node opens stores whenever it gets a shard. */
    private static final Map<String, S3Client> CLIENTS = new ConcurrentHashMap<>();

    private final StoreUrl url;
    private final S3Client client;

    S3Store(StoreUrl url) {
        this.url = url;
        client = CLIENTS.computeIfAbsent(
                url.region() + " " + url.endpoint() + " " + url.pathStyle(), service -> client(url));
    }

    private static S3Client client(StoreUrl url) {
        S3ClientBuilder builder = S3Client.builder()
                .httpClientBuilder(UrlConnectionHttpClient.builder()
                        .connectionTimeout(CONNECT_MAX)
                        .socketTimeout(TRY_MAX))
                .credentialsProvider(DefaultCredentialsProvider.builder().build())
                // Other stores than S3 itself refuse the newer checksums. All know Content-MD5.
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .forcePathStyle(url.pathStyle())
                .overrideConfiguration(
                        calls -> calls.apiCallAttemptTimeout(TRY_MAX).apiCallTimeout(CALL_MAX));
        if (url.region() != null) {
            builder.region(Region.of(url.region()));
        }
        if (url.endpoint() != null) {
            builder.endpointOverride(url.endpoint());
        }
        return builder.build();
    }

    private interface Call<T> {
        T run();
    }

    private <T> T call(String what, Call<T> call) throws IOException {
        try {
            return call.run();
        } catch (S3Exception e) {
            String code =
                    e.awsErrorDetails() == null ? "" : " " + e.awsErrorDetails().errorCode();
            throw new IOException(url + " refuses to " + what + ": " + e.statusCode() + code, e);
        } catch (SdkException e) {
            throw new IOException(url + " can't be asked to " + what + ": " + e.getMessage(), e);
        }
    }

    @Override
    public void put(String name, Path content) throws IOException {
        String md5 = StoreUrl.md5(content);
        var unused = call(
                "store " + name,
                () -> client.putObject(
                        object -> object.bucket(url.bucket())
                                .key(url.prefix() + name)
                                .contentMD5(md5),
                        RequestBody.fromFile(content)));
    }

    @Override
    public byte[] get(String name, long from, int length) throws IOException {
        if (length == 0) {
            return new byte[0];
        }
        byte[] bytes = call(
                "give " + name,
                () -> client.getObjectAsBytes(object -> object.bucket(url.bucket())
                                .key(url.prefix() + name)
                                .range("bytes=" + from + "-" + (from + length - 1)))
                        .asByteArrayUnsafe());
        if (bytes.length != length) {
            throw new IOException(name + " ends before byte " + (from + length));
        }
        return bytes;
    }

    @Override
    public List<Stored> list(String prefix, String after, int max) throws IOException {
        List<Stored> objects = new ArrayList<>();
        String token = null;
        boolean more = true;
        // A page may be empty though more follow, where many objects were deleted.
        while (more && objects.size() < max) {
            String from = token;
            ListObjectsV2Response page = call(
                    "list " + prefix,
                    () -> client.listObjectsV2(query -> query.bucket(url.bucket())
                            .prefix(url.prefix() + prefix)
                            .startAfter(after.isEmpty() || from != null ? null : url.prefix() + after)
                            .continuationToken(from)
                            .maxKeys(Math.min(LISTED_MAX, max - objects.size()))));
            page.contents()
                    .forEach(object -> objects.add(
                            new Stored(object.key().substring(url.prefix().length()), object.size())));
            token = page.nextContinuationToken();
            more = Boolean.TRUE.equals(page.isTruncated());
            if (more && token == null && objects.size() < max) {
                throw new IOException(url + " lists only a part of " + prefix);
            }
        }
        return objects;
    }

    @Override
    public void delete(String name) throws IOException {
        var unused = call(
                "delete " + name,
                () -> client.deleteObject(object -> object.bucket(url.bucket()).key(url.prefix() + name)));
    }

    @Override
    public String toString() {
        return url.toString();
    }
}
