package dev.tidemark.access;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.Arrays;
import java.util.Base64;

/** Signs JSON Web Tokens with nothing but the JDK. */
record Issuer(String kid, KeyPair pair) {
    /** An {@code exp} that no test reaches. */
    static final long LATE = 4_000_000_000L;

    static Issuer of(String kid, String type, int bits) {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance(type);
            generator.initialize(bits);
            return new Issuer(kid, generator.generateKeyPair());
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    static String part(String json) {
        return base64(json.getBytes(StandardCharsets.UTF_8));
    }

    private static String base64(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    static String set(JsonObject... keys) {
        return JsonObject.of("keys", JsonArray.of((Object[]) keys)).encode();
    }

    /** The public key, without {@code alg} and {@code use}. */
    JsonObject jwk() {
        JsonObject jwk = JsonObject.of("kid", kid);
        if (pair.getPublic() instanceof RSAPublicKey key) {
            return jwk.put("kty", "RSA")
                    .put("n", base64(key.getModulus().toByteArray()))
                    .put("e", "AQAB");
        }
        if (pair.getPublic() instanceof ECPublicKey key) {
            return jwk.put("kty", "EC")
                    .put("crv", "P-" + key.getParams().getCurve().getField().getFieldSize())
                    .put("x", base64(key.getW().getAffineX().toByteArray()))
                    .put("y", base64(key.getW().getAffineY().toByteArray()));
        }
        byte[] encoded = pair.getPublic().getEncoded();
        return jwk.put("kty", "OKP")
                .put("crv", "Ed25519")
                .put("x", base64(Arrays.copyOfRange(encoded, encoded.length - 32, encoded.length)));
    }

    String token(String algorithm, JsonObject claims) throws GeneralSecurityException {
        String signed = part(JsonObject.of("alg", algorithm, "kid", kid).encode()) + "." + part(claims.encode());
        String bits = algorithm.substring(2);
        Signature signature = Signature.getInstance(
                switch (algorithm.substring(0, 2)) {
                    case "RS" -> "SHA" + bits + "withRSA";
                    case "ES" -> "SHA" + bits + "withECDSAinP1363Format";
                    case "PS" -> "RSASSA-PSS";
                    default -> "EdDSA";
                });
        if (algorithm.equals("PS256")) {
            signature.setParameter(new PSSParameterSpec("SHA-256", "MGF1", MGF1ParameterSpec.SHA256, 32, 1));
        }
        signature.initSign(pair.getPrivate());
        signature.update(signed.getBytes(StandardCharsets.UTF_8));
        return signed + "." + base64(signature.sign());
    }
}
