package dev.tidemark.access;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.auth.PubSecKeyOptions;
import io.vertx.ext.auth.jwt.JWTAuthOptions;
import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.spec.X509EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/**
 * Converts keys from the forms in which issuers publish them to the form of Vert.x, which needs a key once for each
 * algorithm.
 */
final class IssuerKeys {
    private static final List<String> RSA = List.of("RS256", "RS384", "RS512", "PS256", "PS384", "PS512");
    /** The signatures that each type of public key can check. */
    private static final Map<String, List<String>> BY_TYPE =
            Map.of("RSA", RSA, "EC", List.of("ES256", "ES384", "ES512"), "EdDSA", List.of("EdDSA"));

    private static final Map<String, String> BY_CURVE = Map.of(
            "P-256",
            "ES256",
            "P-384",
            "ES384",
            "P-521",
            "ES512",
            "secp256k1",
            "ES256K",
            "Ed25519",
            "EdDSA",
            "Ed448",
            "EdDSA");
    private static final String NO_KEY =
            "it is neither a key set (JWKS) nor a public key or certificate in PEM form (RSA, EC or EdDSA)";

    private IssuerKeys() {}

    /**
     * Reads a key set, a public key or a certificate. The result has no key only if the text is an empty key set.
     *
     * @param published true if others can read the text, too; then shared secrets in it are left out
     * @throws IllegalArgumentException saying what is wrong
     */
    static JWTAuthOptions read(String text, boolean published) {
        return published || text.stripLeading().startsWith("{") ? ofSet(text, published) : ofKey(text);
    }

    private static JWTAuthOptions ofSet(String text, boolean published) {
        JWTAuthOptions all = new JWTAuthOptions();
        try {
            JsonArray keys = new JsonObject(text).getJsonArray("keys");
            if (keys == null) {
                throw new IllegalArgumentException("it isn't a key set: 'keys' is missing");
            }
            for (Object entry : keys) {
                if (entry instanceof JsonObject key && !(published && "oct".equals(key.getValue("kty")))) {
                    algorithms(key).forEach(algorithm -> all.addJwk(bare(key).put("alg", algorithm)));
                }
            }
            if (!keys.isEmpty() && all.getJwks() == null) {
                throw new IllegalArgumentException(JwtKeys.NONE_USABLE);
            }
            return all;
        } catch (DecodeException | ClassCastException e) {
            throw new IllegalArgumentException("it isn't a key set in JSON (JWKS)", e);
        }
    }

    /** The signatures that a key of a set can check; none for a key that encrypts. */
    private static List<String> algorithms(JsonObject key) {
        String named = key.getValue("alg") instanceof String algorithm ? algorithm : "";
        if (key.getValue("use") instanceof String use && !use.equals("sig")) {
            return List.of();
        }
        if (!named.isEmpty()) {
            String algorithm = BY_CURVE.getOrDefault(named, named);
            return algorithm.matches("[RPEH]S\\d+K?|EdDSA") ? List.of(algorithm) : List.of();
        }
        String ofCurve = BY_CURVE.get(String.valueOf(key.getValue("crv")));
        return switch (String.valueOf(key.getValue("kty"))) {
            case "RSA", "RSASSA" -> RSA;
            case "oct" -> List.of("HS256");
            default -> ofCurve == null ? List.of() : List.of(ofCurve);
        };
    }

    /** A copy without certificates. A key is trusted because it is in the set, whatever the dates of its certificate say. */
    private static JsonObject bare(JsonObject key) {
        JsonObject copy = key.copy();
        if (copy.containsKey("n")) {
            copy.remove("x5c");
        }
        return copy;
    }

    private static JWTAuthOptions ofKey(String text) {
        byte[] encoded = publicKey(text);
        String pem = "-----BEGIN PUBLIC KEY-----\n" + Base64.getEncoder().encodeToString(encoded)
                + "\n-----END PUBLIC KEY-----\n";
        for (Map.Entry<String, List<String>> type : BY_TYPE.entrySet()) {
            try {
                var unused = KeyFactory.getInstance(type.getKey()).generatePublic(new X509EncodedKeySpec(encoded));
                JWTAuthOptions all = new JWTAuthOptions();
                type.getValue()
                        .forEach(algorithm -> all.addPubSecKey(
                                new PubSecKeyOptions().setAlgorithm(algorithm).setBuffer(pem)));
                return all;
            } catch (GeneralSecurityException e) {
                // It is a key of another type.
            }
        }
        throw new IllegalArgumentException(NO_KEY);
    }

    /** The bytes of the first key in a text, or of the key of its first certificate. The lines of PEM may be missing. */
    private static byte[] publicKey(String text) {
        byte[] bytes;
        try {
            bytes = Base64.getDecoder().decode(text.split("-----END", 2)[0].replaceAll("-----[A-Z ]+-----|\\s", ""));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(NO_KEY, e);
        }
        try {
            return CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(bytes))
                    .getPublicKey()
                    .getEncoded();
        } catch (CertificateException noCertificate) {
            return bytes;
        }
    }
}
