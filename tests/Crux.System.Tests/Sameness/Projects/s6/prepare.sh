mkdir config
