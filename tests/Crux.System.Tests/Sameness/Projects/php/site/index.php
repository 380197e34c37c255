<?php
$file = '/var/www/uploads/' . basename($_GET['visit']);
touch($file);
echo implode(' ', array_map('basename', glob('/var/www/uploads/*'))), "\n";
echo getenv('GREETING'), ' from ', fileowner($file), "\n";
