FROM node:24-slim
COPY sutra-engine-*.tgz /tmp/
# The package carries the lock file of its release, so every build installs the same libraries.
RUN mkdir -p /usr/local/lib/node_modules/sutra-engine \
  && cd /usr/local/lib/node_modules/sutra-engine \
  && tar -xzf /tmp/sutra-engine-*.tgz --strip-components 1 --no-same-owner \
  && cp dist/bin/lock.json package-lock.json \
  && npm ci --omit dev --ignore-scripts --no-audit --no-fund --cache /tmp/npm-cache \
  && rm -rf /tmp/npm-cache \
  && chmod +x dist/bin/sutra.js \
  && ln -s "$PWD/dist/bin/sutra.js" /usr/local/bin/sutra
USER 1000
# This is every address, IPv4 and IPv6. Set SUTRA_AUTH_MODE=required wherever others can reach the port.
ENV SUTRA_HTTP_HOST=::
EXPOSE 8080
ENTRYPOINT ["sutra"]
CMD ["serve"]
