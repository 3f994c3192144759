FROM node:24-slim
COPY sutra-engine-*.tgz /tmp/
# The package contains its libraries, so the build needs no registry.
RUN mkdir -p /usr/local/lib/node_modules/sutra-engine \
  && cd /usr/local/lib/node_modules/sutra-engine \
  && tar -xzf /tmp/sutra-engine-*.tgz --strip-components 1 --no-same-owner \
  && chmod +x dist/bin/sutra.js \
  && ln -s "$PWD/dist/bin/sutra.js" /usr/local/bin/sutra
USER 1000
# This is every address, IPv4 and IPv6. So the engine starts only if you set SUTRA_AUTH_MODE, usually to required.
ENV SUTRA_HTTP_HOST=::
EXPOSE 8080
ENTRYPOINT ["sutra"]
CMD ["serve"]
